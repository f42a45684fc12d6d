using System.Net;
using System.Net.Sockets;
using K8sConsul.Agent.Reporting;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Tests.Reporting;

/// <summary>What an agent tries for itself, because an idle part is not known to be well.</summary>
public sealed class ProbeTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly JobBoard _board;

    public ProbeTests() => _board = new JobBoard(_time);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_ports_of_a_running_agent_respond()
    {
        await using OurAgent agent = await OurAgent.StartAsync("");
        var wildcard = new IPEndPoint(IPAddress.Any, agent.Http.BaseAddress!.Port);

        await new PortProbes([agent.DnsEndPoint], [wildcard], _board, _time).CheckAsync(Cancellation).InTimeAsync();

        Assert.Empty(_board.Read().Jobs);
        Assert.Equal(3, _board.Totals().Sum(static totals => totals.Succeeded));
    }

    [Fact]
    public async Task A_port_whose_packets_are_dropped_fails_after_several_attempts()
    {
        using var deaf = new UdpClient(new IPEndPoint(IPAddress.Loopback, Ports.Take()));
        var address = (IPEndPoint)deaf.Client.LocalEndPoint!;

        Task checking = new PortProbes([address], [], _board, _time).CheckAsync(Cancellation);
        for (int attempt = 0; attempt < PortProbes.AttemptsMax; attempt++)
        {
            await deaf.ReceiveAsync(Cancellation).AsTask().InTimeAsync();
            _time.Advance(PortProbes.Timeout);
        }

        await checking.InTimeAsync();
        Dictionary<string, string> errors = _board.Read().Jobs.ToDictionary(static job => job.Subject, static job => job.Error);
        Assert.Equal("3 attempts got no response", errors[$"udp {address}"]);
        Assert.Contains($"tcp {address}", errors.Keys);
    }

    [Fact]
    public void The_data_directory_is_tried_with_a_file_that_does_not_stay()
    {
        DirectoryInfo directory = Directory.CreateTempSubdirectory();
        var probe = new DataDirectoryProbe(directory.FullName, _board.Job(JobKinds.DataDirectory));

        Assert.Null(probe.FindError());
        Assert.Empty(directory.GetFileSystemInfos());

        directory.Delete();
        Assert.Contains(directory.FullName, probe.FindError());
    }
}
