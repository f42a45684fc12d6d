using System.Net;
using System.Net.Sockets;
using K8sConsul.Agent.Checks;
using K8sConsul.Agent.Checks.Probes;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Tests.Checks;

/// <summary>The result of a timeout depends on how far the probe has come. The clock advances once the target has seen that.</summary>
public sealed class ProbeTimeoutTests : IDisposable
{
    private const int OutputMax = 4096;

    private static readonly CheckDefinitionRecord _check = new() { Timeout = TimeSpan.FromSeconds(1) };

    private readonly ManualTime _time = new();
    private readonly TcpListener _target = new(IPAddress.Loopback, 0);

    public ProbeTimeoutTests() => _target.Start();

    private string Url => $"http://{_target.LocalEndpoint}/";

    public void Dispose() => _target.Dispose();

    [Fact]
    public async Task An_HTTP_check_without_a_response_is_critical()
    {
        using HttpProbe probe = new(ProbeTls.System, _time);
        Task<CheckResult> run = probe.RunAsync(_check with { Http = Url }, OutputMax, default);
        await using NetworkStream connection = await AcceptRequestAsync();

        _time.Advance(_check.Timeout);

        Assert.Equal(
            CheckResult.Critical($"Get \"{Url}\": context deadline exceeded (Client.Timeout exceeded while awaiting headers)"),
            await run.InTimeAsync());
    }

    [Fact]
    public async Task An_HTTP_check_whose_body_stalls_passes_with_what_has_arrived()
    {
        using HttpProbe probe = new(ProbeTls.System, _time);
        Task<CheckResult> run = probe.RunAsync(_check with { Http = Url }, OutputMax, default);
        await using NetworkStream connection = await AcceptRequestAsync();

        // The sockets cannot buffer this much, so the probe is reading the body when the write ends.
        byte[] part = new byte[16 * 1024 * 1024];
        Array.Fill(part, (byte)'x');
        await connection.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 900000000\r\n\r\n"u8.ToArray());
        await connection.WriteAsync(part).InTimeAsync();
        _time.Advance(_check.Timeout);

        CheckResult result = await run.InTimeAsync();
        Assert.Equal(CheckStatus.Passing, result.Status);
        Assert.StartsWith($"HTTP GET {Url}: 200 OK Output: ", result.Output, StringComparison.Ordinal);
        Assert.EndsWith(new string('x', OutputMax), result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_HTTP2_ping_without_an_answer_is_critical()
    {
        CheckDefinitionRecord check = _check with { H2Ping = $"{_target.LocalEndpoint}", H2PingUseTls = false };
        Task<CheckResult> run = new H2PingProbe(ProbeTls.System, _time).RunAsync(check, OutputMax, default);
        await using NetworkStream connection = await AcceptRequestAsync();

        _time.Advance(_check.Timeout);

        Assert.Equal(CheckResult.Critical("HTTP2 ping failed: context deadline exceeded"), await run.InTimeAsync());
    }

    private async Task<NetworkStream> AcceptRequestAsync()
    {
        var connection = new NetworkStream(await _target.AcceptSocketAsync().InTimeAsync(), ownsSocket: true);
        await connection.ReadExactlyAsync(new byte[1]).InTimeAsync();
        return connection;
    }
}
