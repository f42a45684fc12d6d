using K8sConsul.Agent.Membership.AutoJoin;
using K8sConsul.Clustering.Joining;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Agent.Tests.Membership;

public sealed class JoinPaceTests
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(30);

    private readonly FakeTimeProvider _time = new();
    private readonly ILogger _logger = NullLogger<JoinPaceTests>.Instance;

    [Fact]
    public void Short_pauses_add_attempts_but_no_lines_to_the_log()
    {
        JoinPace pace = Create();
        TimeSpan sinceLogged = TimeSpan.Zero;
        for (int retry = 1; retry <= 12; retry++)
        {
            Assert.Equal(retry <= 9, pace.Pause < _interval);
            sinceLogged += pace.Pause;
            _time.Advance(pace.Pause);

            bool isLogged = ReferenceEquals(pace.BeginAttempt(), _logger);

            Assert.Equal(sinceLogged >= _interval, isLogged);
            sinceLogged = isLogged ? TimeSpan.Zero : sinceLogged;
        }
    }

    [Fact]
    public void An_agent_that_has_had_servers_makes_no_more_short_pauses()
    {
        JoinPace pace = Create();

        pace.EndShortPauses();

        Assert.Same(_logger, pace.BeginAttempt());
        Assert.Equal(_interval, pace.Pause);
    }

    private JoinPace Create() => new(new JoinPauses(_interval, BeginsShort: true, HasLookups: false), _time, _logger);
}
