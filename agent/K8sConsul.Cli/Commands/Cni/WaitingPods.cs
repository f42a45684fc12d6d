using System.Net.Sockets;
using System.Text;
using K8sConsul.Cli.Commands.Proxy;

namespace K8sConsul.Cli.Commands.Cni;

/// <summary>
/// The node's side of a <see cref="RuleRequest"/>. It serves the pods that started before the plugin was installed, whose runtime passes
/// no annotations, or that need their rules only after other init containers. A request changes only the namespace that it came from.
/// </summary>
/// <param name="folder">Where the runtime mounts the network namespaces of pods.</param>
/// <param name="proxyUid">Only this user may ask. Any other could exempt itself from the redirection.</param>
internal sealed class WaitingPods(string folder, uint proxyUid, Terminal terminal)
{
    private const int SocketLevel = 1;
    private const int PeerCredentials = 17;

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(2);

    /// <summary>Asks each pod once, and applies the rules of those that wait.</summary>
    /// <returns>Lines for the log.</returns>
    public async Task<string[]> ServeAsync(CancellationToken cancellationToken)
    {
        using var turn = new SemaphoreSlim(1);
        string?[] lines = await Task.WhenAll(Directory.GetFiles(folder).Select(path => ServeAsync(path, turn, cancellationToken)));
        return [.. lines.OfType<string>()];
    }

    /// <summary>The second field of struct ucred.</summary>
    private static uint UserOf(Socket socket)
    {
        Span<byte> credentials = stackalloc byte[12];
        socket.GetRawSocketOption(SocketLevel, PeerCredentials, credentials);
        return BitConverter.ToUInt32(credentials[4..]);
    }

    /// <param name="turn">All pods are asked at once, so that a silent one delays no other, but only one iptables runs at a time.</param>
    /// <returns>Null if the pod does not wait.</returns>
    private async Task<string?> ServeAsync(string path, SemaphoreSlim turn, CancellationToken cancellationToken)
    {
        try
        {
            using var netns = new NetworkNamespace(path);
            using Socket? socket = netns.TryConnect(RuleRequest.Address);
            if (socket is null)
            {
                return null;
            }

            string request = await ReadRequestAsync(socket, cancellationToken);
            await turn.WaitAsync(cancellationToken);
            try
            {
                await CniPlugin.ApplyAsync(RuleRequest.Parse(request), netns, terminal);
                return $"{path}: redirected the traffic of a waiting pod";
            }
            catch (Exception failure) when (failure is IOException or FormatException)
            {
                // The pod may not be reading. What does not fit into the socket's buffer is only in our log.
                socket.Blocking = false;
                _ = socket.Send(Encoding.UTF8.GetBytes(failure.Message), SocketFlags.None, out _);
                return $"{path}: cannot redirect the traffic: {failure.Message}";
            }
            finally
            {
                turn.Release();
            }
        }
        catch (FileNotFoundException)
        {
            // The pod has just been deleted.
            return null;
        }
        catch (Exception failure) when (failure is IOException or SocketException)
        {
            return $"{path}: {failure.Message}";
        }
    }

    private async Task<string> ReadRequestAsync(Socket socket, CancellationToken cancellationToken)
    {
        uint user = UserOf(socket);
        if (user != proxyUid)
        {
            throw new IOException($"the request is from the user {user}, and not from the proxy's user {proxyUid}");
        }

        using var timeout = new CancellationTokenSource(_timeout, terminal.Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        try
        {
            await using var stream = new NetworkStream(socket);
            return Encoding.UTF8.GetString(await BoundedInput.ReadAsync(stream, RuleRequest.BytesMax, either.Token));
        }
        catch (OperationCanceledException late) when (timeout.IsCancellationRequested)
        {
            throw new IOException("the pod did not send its request in time", late);
        }
    }
}
