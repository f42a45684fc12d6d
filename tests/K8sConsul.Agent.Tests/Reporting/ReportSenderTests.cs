using System.Text.Json;
using K8sConsul.Agent.Reporting;
using K8sConsul.Api;
using K8sConsul.Outcomes;
using K8sConsul.Server.Assessments;

using static K8sConsul.Agent.Tests.Server.Assessments.Samples;

namespace K8sConsul.Agent.Tests.Reporting;

public sealed class ReportSenderTests
{
    private static readonly NodeReport _report = new("n1", "id", 0, AgentWith());

    private readonly FakeTimeProvider _time = new();
    private readonly JobBoard _board;

    public ReportSenderTests() => _board = new JobBoard(_time);

    [Theory]
    [InlineData(200, """{"IntervalSeconds":20}""", 20, 4, "")]
    [InlineData(200, """{"IntervalSeconds":-1}""", 10, 2, "")]
    [InlineData(200, """{"IntervalSeconds":9999}""", 40, 8, "")]
    [InlineData(404, "", 40, 8, "")] // A server of an earlier release.
    [InlineData(403, "Permission denied", 2, 2, "Permission denied")]
    [InlineData(429, "", 2, 2, "status 429")]
    public async Task The_response_decides_when_the_next_report_is_due(int status, string body, int regular, int withNews, string error)
    {
        ReportSender sender = SenderTo((_, _) => new(ApiResponse.Text(status, body)));
        await sender.SendAsync(_report, "", default);

        var due = new List<(bool Regular, bool WithNews)>();
        for (int second = 0; second <= 40; second++)
        {
            due.Add((sender.IsDue(""), sender.IsDue("dns")));
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal((regular, withNews), (due.FindIndex(it => it.Regular), due.FindIndex(it => it.WithNews)));
        Assert.Equal(error, _board.Read().Jobs.SingleOrDefault()?.Error ?? "");
    }

    [Fact]
    public async Task A_leader_that_hangs_is_a_failure()
    {
        ReportSender sender = SenderTo(async (_, cancellationToken) =>
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, _time, cancellationToken);
            return ApiResponse.Empty();
        });

        Task sending = sender.SendAsync(_report, "", default);
        _time.Advance(ReportSchedule.Timeout);
        await sending;

        Assert.Equal("the leader did not respond in time", Assert.Single(_board.Read().Jobs).Error);
    }

    [Fact]
    public void A_report_that_is_too_large_keeps_the_proxies_with_failures()
    {
        IEnumerable<PartReport> healthy = Enumerable.Range(0, 8000).Select(n => Sidecar($"s{n}", Sent($"s{n}", "api", 1)));

        byte[] body = ReportSender.Encode(_report with { Proxies = [.. healthy, Sidecar("frozen") with { SilentSeconds = 30 }] });

        Assert.InRange(body.Length, 1, ReportSchedule.BodyBytesMax);
        Assert.Equal("frozen", JsonSerializer.Deserialize(body, OutcomeJson.Default.NodeReport)!.Proxies[0].Service);
    }

    private ReportSender SenderTo(ApiHandler leader) =>
        new(leader, new ApiSource("n1", "dc1", ""), () => "token", _board.Job(JobKinds.Report), _time, () => 0);
}
