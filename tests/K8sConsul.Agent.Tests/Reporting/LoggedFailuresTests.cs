using System.Reflection;
using K8sConsul.Agent.Reporting;
using K8sConsul.Logging;
using K8sConsul.Outcomes;
using K8sConsul.Server;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Tests.Reporting;

public sealed class LoggedFailuresTests : IDisposable
{
    private readonly JobBoard _board = new(new FakeTimeProvider());
    private readonly LogHub _log = new(LogLevel.Error, json: false, new FakeTimeProvider());

    public LoggedFailuresTests() => _log.ObserveProblems(new LoggedFailures(_board).Observe);

    public void Dispose() => _log.Dispose();

    [Theory]
    [InlineData("agent", LogLevel.Error, 99_999, "logged-error")]
    [InlineData("agent", LogLevel.Warning, 99_999, null)]
    [InlineData("agent.http", LogLevel.Warning, LogEvents.ConnectionLimitExceeded, "rate-limit")] // Also below the level of the log.
    [InlineData("agent", LogLevel.Error, LogEvents.FullSyncFailed, null)]
    [InlineData("agent.client.memberlist.lan", LogLevel.Error, 3107, null)]
    [InlineData("agent.client.serf.lan", LogLevel.Error, LogEvents.GossipSnapshotFailed, "disk")]
    [InlineData("agent.server", LogLevel.Warning, LogEvents.ClusterIdNotStored, "disk")]
    [InlineData("agent.server.rpc", LogLevel.Error, 6, null)]
    [InlineData("agent.server.rpc", LogLevel.Error, 1131, "logged-error")]
    public void A_line_counts_for_its_job(string logger, LogLevel level, int id, string? job)
    {
        _log.CreateLogger(logger).Log(level, id, "it failed");

        Assert.Equal(job, _board.Read().Jobs.SingleOrDefault(found => found.OnlyFailures)?.Name);
    }

    [Fact]
    public void Paths_and_the_texts_of_unexpected_exceptions_are_left_out()
    {
        _log.CreateLogger("agent.http").LogError(
            LogEvents.HttpRequestFailed,
            new FormatException("secret"),
            "Request error: method={Method} url={Path}",
            "PUT",
            "/v1/kv/secret");

        Assert.Equal("Request error: method=PUT error=FormatException", Assert.Single(_board.Read().Jobs).Error);
    }

    [Fact]
    public void The_URL_of_a_watch_handler_is_left_out()
    {
        _log.CreateLogger("agent").LogError(
            LogEvents.WatchCallFailed, "Failed to invoke: watch={Url} error=\"{Error}\"", "https://hook.test/secret", "refused");

        Assert.DoesNotContain("secret", Assert.Single(_board.Read().Jobs).Error);
    }

    [Fact]
    public void Every_listed_event_is_a_warning_or_an_error_that_the_agent_can_log()
    {
        IEnumerable<int> known = Messages().Where(message => message.Level >= LogLevel.Warning).Select(message => message.EventId);

        Assert.Empty(LoggedFailures.Kinds.Keys.Except(known));
    }

    [Fact]
    public void No_two_events_have_the_same_ID()
    {
        IEnumerable<string> shared = Messages()
            .GroupBy(message => message.EventId, message => message.Message)
            .Where(same => same.Count() > 1)
            .Select(same => $"{same.Key}: {string.Join(" | ", same)}");

        Assert.Empty(shared);
    }

    /// <summary>The key of a pair is printed as it is written.</summary>
    [Fact]
    public void No_message_has_a_placeholder_as_a_key() =>
        Assert.DoesNotContain(Messages(), message => message.Message.Contains("}=", StringComparison.Ordinal));

    private static IEnumerable<LoggerMessageAttribute> Messages()
    {
        const BindingFlags Any = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.Instance;
        return new[] { typeof(LoggedFailures), typeof(ConsulServer), typeof(LogHub) }
            .SelectMany(type => type.Assembly.GetTypes())
            .SelectMany(type => type.GetMethods(Any | BindingFlags.DeclaredOnly))
            .SelectMany(method => method.GetCustomAttributes<LoggerMessageAttribute>());
    }
}
