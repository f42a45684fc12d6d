using System.Net;
using System.Net.Sockets;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;
using K8sConsul.Grpc.Net;
using K8sConsul.State.Records;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Checks.Probes;

/// <summary>
/// Sends a datagram and waits for one byte. Silence is passing as well: UDP servers need not answer, and one that is not
/// there is known by the kernel's refusal.
/// </summary>
public sealed class UdpProbe(TimeProvider time, HostResolver? guard = null) : IProbe
{
    public async Task<CheckResult> RunAsync(CheckDefinitionRecord check, int outputMax, CancellationToken stop)
    {
        if (!HostPort.TryParse("udp", check.Udp, out string host, out int port, out string? error))
        {
            return CheckResult.Critical(error);
        }

        using var limit = new Deadline(ProbeTimeout.Of(check, ProbeTimeout.Network), time, stop);
        CheckResult success = CheckResult.Passing($"UDP connect {check.Udp}: Success");
        string operation = "dial";
        EndPoint? local = null;
        EndPoint? remote = null;
        try
        {
            IPAddress[] addresses = await (guard ?? GoDialer.ResolveAsync)("udp", host, limit.Token).ConfigureAwait(false);
            remote = new IPEndPoint(addresses[0], port);
            using Socket socket = await Dialer.ConnectUdpAsync(addresses, port, limit.Token).ConfigureAwait(false);
            remote = socket.RemoteEndPoint;
            local = socket.LocalEndPoint;
            operation = "write";
            await socket.SendAsync("healthcheck"u8.ToArray(), limit.Token).ConfigureAwait(false);
            operation = "read";
            await socket.ReceiveAsync(new byte[1], limit.Token).ConfigureAwait(false);
            return success;
        }
        catch (DialException e)
        {
            return CheckResult.Critical(e.Message);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.MessageSize)
        {
            // An answer longer than the one byte that was asked for is still an answer.
            return success;
        }
        catch (SocketException e)
        {
            return CheckResult.Critical(local is null
                ? $"dial udp {remote}: connect: {GoNetError.Text(e.SocketErrorCode)}"
                : $"{operation} udp {local}->{remote}: {operation}: {GoNetError.Text(e.SocketErrorCode)}");
        }
        catch (OperationCanceledException timeout) when (!stop.IsCancellationRequested)
        {
            return string.Equals(operation, "read", StringComparison.Ordinal)
                ? success
                : CheckResult.Critical(ProbeTimeout.Text(timeout, $"dial udp {TcpProbe.Shown(host, port)}: i/o timeout"));
        }
    }
}
