using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Planning;
using K8sConsul.Operator.Reconcilers;

namespace K8sConsul.Operator.Tests;

public sealed class CapacityTests
{
    private const long Gibibyte = 1L << 30;

    [Theory]
    [InlineData(0, 0, null, null)]
    [InlineData(89, 100, null, null)]
    [InlineData(90, 100, null, "MemoryLow")]
    [InlineData(95, 100, 1, "MemoryFull")]
    [InlineData(95, 100, 11, "MemoryLow")]
    [InlineData(10, 100, 1, null)]
    public void Memory_is_full_while_the_data_is_at_its_limit_and_writes_are_refused(int data, int max, int? minutesAgo, string? reason)
    {
        DateTime? refusal = minutesAgo is { } minutes ? DateTime.UnixEpoch.AddMinutes(-minutes) : null;
        Assert.Equal(reason, ReasonOf(new ServerCapacity { DataBytes = data, DataBytesMax = max, LastRefusal = refusal }));
    }

    [Theory]
    [InlineData(0, 0, false, null)]
    [InlineData(10 * Gibibyte, 2 * Gibibyte, false, null)]
    [InlineData(1000 * Gibibyte, 3 * Gibibyte, false, null)]
    [InlineData(10 * Gibibyte, Gibibyte / 2, false, "DiskLow")]
    [InlineData(10 * Gibibyte, 0, true, "DiskFull")]
    public void A_volume_is_low_before_it_is_full(long total, long free, bool isFull, string? reason) =>
        Assert.Equal(reason, ReasonOf(new ServerCapacity { DiskBytes = total, DiskFreeBytes = free, IsDiskFull = isFull }));

    [Fact]
    [CiTier]
    public async Task The_report_of_a_real_server_is_read()
    {
        using var shell = new Shell(AgentProcess.Program);
        await using var server = new AgentProcess("server", shell.Directory, "-server", "-bootstrap");
        await server.StartWithLeaderAsync();
        IReadOnlyList<ServerCapacity> report = [];
        await Eventually.TrueAsync("the server reports its memory", async () =>
        {
            report = CapacityReport.Parse(await server.Http.GetByteArrayAsync("/v1/" + CapacityReport.Path));
            return report is [{ DataBytesMax: > 0 }];
        });
        Assert.True(report[0] is { Name: "server", MemoryLimitBytes: > 0, DiskBytes: > 0, DiskFreeBytes: > 0 }, report[0].ToString());
    }

    private static string? ReasonOf(ServerCapacity server) =>
        (CapacityHealth.Exhausted([server], DateTime.UnixEpoch) ?? CapacityHealth.Low([server]))?.Reason;
}
