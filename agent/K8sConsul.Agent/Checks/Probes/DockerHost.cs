using System.Net;
using System.Net.Sockets;
using K8sConsul.Go;
using K8sConsul.Grpc.Net;

namespace K8sConsul.Agent.Checks.Probes;

/// <summary>Where a Docker engine listens.</summary>
internal sealed class DockerHost
{
    private const string Usual = "unix:///var/run/docker.sock";
    private const string UnixScheme = "unix://";
    private const string TcpScheme = "tcp://";

    private readonly string _path = string.Empty;
    private readonly UnixDomainSocketEndPoint? _socket;

    private DockerHost(Uri url)
    {
        Url = url.GetLeftPart(UriPartial.Path).TrimEnd('/');
        ShownUrl = Passwords.Hide(Url);
    }

    private DockerHost(string path)
    {
        _path = path;
        _socket = new UnixDomainSocketEndPoint(path);
        Url = "http://docker";
        ShownUrl = "http://" + Uri.EscapeDataString(path);
    }

    /// <summary>What the paths of requests are appended to.</summary>
    public string Url { get; }

    /// <summary>The same as Go's client names it in its errors.</summary>
    public string ShownUrl { get; }

    /// <summary>It is on this machine, and no proxy leads to it.</summary>
    public bool IsSocket => _socket is not null;

    /// <summary>Reads <c>unix:///path</c> and <c>tcp://host:port</c>; null or empty is the engine's usual socket.</summary>
    /// <returns>Null when the text is neither, or names a socket on a system without any.</returns>
    public static DockerHost? Parse(string? text)
    {
        text = string.IsNullOrEmpty(text) ? Usual : text;
        if (text.StartsWith(TcpScheme, StringComparison.Ordinal))
        {
            return Uri.TryCreate("http://" + text[TcpScheme.Length..], UriKind.Absolute, out Uri? url) ? new DockerHost(url) : null;
        }

        try
        {
            bool isSocket = text.StartsWith(UnixScheme, StringComparison.Ordinal) && Socket.OSSupportsUnixDomainSockets;
            return isSocket ? new DockerHost(text[UnixScheme.Length..]) : null;
        }
        catch (ArgumentException)
        {
            // The path is empty, or longer than the system allows.
            return null;
        }
    }

    /// <param name="next">The engine or the proxy before it, unless the engine has a socket here.</param>
    /// <param name="stop">Ends the attempt.</param>
    /// <exception cref="DialException">Nobody accepts.</exception>
    public async ValueTask<Stream> ConnectAsync(DnsEndPoint next, CancellationToken stop)
    {
        if (_socket is null)
        {
            return new NetworkStream(await GoDialer.ConnectAsync(next.Host.Trim('[', ']'), next.Port, stop).ConfigureAwait(false), ownsSocket: true);
        }

        Socket socket = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(_socket, stop).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch (SocketException e)
        {
            socket.Dispose();

            // .NET knows no such socket error and names another.
            string reason = File.Exists(_path) ? GoNetError.Text(e.SocketErrorCode) : "no such file or directory";
            throw new DialException($"dial unix {_path}: connect: {reason}", e.SocketErrorCode, e);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
