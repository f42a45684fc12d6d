using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Sockets;
using K8sConsul.Agent.Tests.Requests;

namespace K8sConsul.EndToEnd.Tests.Pressure;

/// <summary>
/// Small writes and DNS lookups at one agent. They may fail during an election, but not for long, and never for lack of memory.
/// </summary>
/// <param name="mayBeDown">Whether the test disturbs this agent. It must give no wrong answer all the same.</param>
internal sealed class Canary(Caller caller, ConcurrentQueue<string> faults, bool mayBeDown)
{
    private const int NameError = 3;

    private static readonly byte[] _query =
        [0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 6, .. "canary"u8, 7, .. "service"u8, 6, .. "consul"u8, 0, 0, 1, 0, 1];

    public Task WriteAsync(CancellationToken stop) => RepeatAsync(
        "small writes",
        async () =>
        {
            Reply reply = await caller.PutAsync($"kv/canary/{Guid.NewGuid()}", "x", stop);
            if (reply.Text.Contains("Not enough memory", StringComparison.Ordinal))
            {
                faults.Enqueue($"{caller.Agent.Name} refuses a small write although the data is not full: {reply}");
            }

            return reply.IsAccepted;
        },
        stop);

    public Task LookUpAsync(CancellationToken stop) => RepeatAsync("DNS lookups", () => IsResolvedAsync(stop), stop);

    private async Task<bool> IsResolvedAsync(CancellationToken stop)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
        timeout.CancelAfter(TimeSpan.FromSeconds(2));
        using var udp = new UdpClient(caller.Agent.Address, caller.Agent.DnsPort);
        try
        {
            await udp.SendAsync(_query, timeout.Token);
            byte[] response = (await udp.ReceiveAsync(timeout.Token)).Buffer;
            if ((response[3] & 0xf) == NameError)
            {
                faults.Enqueue($"{caller.Agent.Name} answers NXDOMAIN for a service that exists");
            }

            return response[7] > 0;
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException)
        {
            return false;
        }
    }

    private async Task RepeatAsync(string what, Func<Task<bool>> succeeds, CancellationToken stop)
    {
        using var rate = new PeriodicTimer(TimeSpan.FromMilliseconds(250));
        long succeeded = Stopwatch.GetTimestamp();
        while (await rate.WaitForNextTickAsync(stop))
        {
            if (await succeeds())
            {
                succeeded = Stopwatch.GetTimestamp();
            }
            else if (!mayBeDown && Stopwatch.GetElapsedTime(succeeded) > WriteLoad.Outage)
            {
                faults.Enqueue($"{what} at {caller.Agent.Name} have failed for {WriteLoad.Outage.TotalSeconds} s");
                return;
            }
        }
    }
}
