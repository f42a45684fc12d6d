using System.Net;
using System.Net.Sockets;
using System.Text;
using K8sConsul.Cli.Commands.Handlers;
using K8sConsul.Cli.Commands.Proxy;

namespace K8sConsul.Cli.Commands.Cni;

/// <summary>The init container of a pod without privileges. Only its own test of the rules ends it, never the word of the node.</summary>
internal sealed class WaitCommand : Command
{
    /// <summary>A node that has just started serves all of its pods, one at a time.</summary>
    private static readonly TimeSpan _replyTimeout = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan _testTimeout = TimeSpan.FromSeconds(10);

    private string _request = string.Empty;

    public WaitCommand(Terminal terminal)
        : base(terminal)
    {
        // For the help and for mistakes. The values are read from the whole text, as the node reads them.
        _ = new RedirectFlags(Flags);
    }

    protected override string UsageText => """
        Usage: consul-cni wait [options]

          Ends when the traffic of this pod is redirected by these rules, and asks the
          node for them if they are missing. It must run as the user -proxy-uid.

        """;

    public override int Run(IReadOnlyList<string> arguments)
    {
        _request = string.Join(' ', arguments);
        return base.Run(arguments);
    }

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        using var stop = new StopSignals();
        try
        {
            WaitAsync(RuleRequest.Parse(_request).Marker!, stop.Token).GetAwaiter().GetResult();
        }
        catch (OperationCanceledException)
        {
            return Fail("Stopped before the traffic was redirected.");
        }
        catch (Exception failure) when (failure is FormatException or SocketException)
        {
            return Fail($"Cannot wait for the redirection: {failure.Message}");
        }

        Terminal.PrintLine("The traffic of this pod is redirected to its proxy.");
        return ExitCode.Success;
    }

    private async Task WaitAsync(IPAddress marker, CancellationToken cancellationToken)
    {
        if (await IsRedirectedAsync(marker, cancellationToken))
        {
            return;
        }

        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(RuleRequest.Address);
        listener.Listen();
        Terminal.PrintLine("Waiting for the CNI plugin's pod on this node to redirect the traffic. Check that its DaemonSet runs here.");
        string? reported = null;
        while (true)
        {
            using Socket node = await listener.AcceptAsync(cancellationToken);
            string error = await AskAsync(node, cancellationToken);
            if (await IsRedirectedAsync(marker, cancellationToken))
            {
                return;
            }

            if (error != reported)
            {
                Terminal.Error($"The traffic is not redirected yet: {(error.Length > 0 ? error : "the node's rules have no effect here")}");
                reported = error;
            }
        }
    }

    /// <returns>Empty if the node reported no error.</returns>
    private async Task<string> AskAsync(Socket node, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(_replyTimeout, Terminal.Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        try
        {
            await using var stream = new NetworkStream(node);
            await stream.WriteAsync(Encoding.UTF8.GetBytes(_request), either.Token);
            node.Shutdown(SocketShutdown.Send);
            return Encoding.UTF8.GetString(await BoundedInput.ReadAsync(stream, RuleRequest.BytesMax, either.Token));
        }
        catch (Exception failure) when (failure is IOException or SocketException || timeout.IsCancellationRequested)
        {
            return $"no reply from the node; see the log of its plugin's pod ({failure.Message})";
        }
    }

    /// <summary>Only the marker's rule leads from its address to a listener on 127.0.0.1. No packet leaves the pod.</summary>
    private async Task<bool> IsRedirectedAsync(IPAddress marker, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(_testTimeout, Terminal.Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        using var caller = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        try
        {
            await caller.ConnectAsync(new IPEndPoint(marker, ((IPEndPoint)listener.LocalEndPoint!).Port), either.Token);
            using Socket accepted = await listener.AcceptAsync(either.Token);
            return accepted.RemoteEndPoint!.Equals(caller.LocalEndPoint);
        }
        catch (Exception failure) when (failure is SocketException || timeout.IsCancellationRequested)
        {
            return false;
        }
    }
}
