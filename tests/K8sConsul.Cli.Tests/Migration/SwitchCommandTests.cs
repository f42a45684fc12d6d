using System.Text;
using K8sConsul.Cli.Commands.Migration;

namespace K8sConsul.Cli.Tests.Migration;

/// <summary>The steps of <c>consul migrate switch</c>, against scripted servers. Its clock moves only when the test says so.</summary>
public sealed class SwitchCommandTests
{
    private const string Key = "2 {'Key':'k','Value':'v','ModifyIndex':5}";
    private const string Hold = "PUT /v1/operator/migration/hold ";
    private const string Commit = "PUT /v1/operator/migration/commit ";

    private static readonly TimeSpan _poll = TimeSpan.FromMilliseconds(500);

    private readonly ManualTime _time = new();

    /// <summary>On a clock that stands still, the estimate is its constant part of 200 ms.</summary>
    [Fact]
    public async Task A_hold_that_is_expected_to_time_out_begins_only_on_request()
    {
        await using ScriptedServer source = Source([Key], [Key], [Key], [Key], [Key]);
        await using ScriptedServer target = Target([], [], [Key]);

        await RunAsync(source, target, 2, "Blocker: the copy would take about 200ms", "-hold-timeout=100ms");
        Assert.DoesNotContain(Hold, target.Requests);

        await RunAsync(source, target, 0, "K8sConsul's servers have the data", "-hold-timeout=100ms", "-ignore-estimate");
        Assert.Contains(Commit, target.Requests);
    }

    [Theory]
    [InlineData("2 {'Key':'late'}", "Written: key \"late\"\nThe switch is done, but the copy lacks these writes")]
    [InlineData("3 {'ID':'late','Node':'n'}", "session late on node \"n\"\nThe switch is done, but the copy lacks these sessions")]
    public async Task A_write_that_comes_too_late_to_cancel_the_switch_is_an_error_after_it(string record, string error)
    {
        await using ScriptedServer source = Source([Key], [Key], [Key], [Key, record]);
        await using ScriptedServer target = Target([], [Key]);

        await RunAsync(source, target, 1, error);
        Assert.Contains(Commit, target.Requests);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_wait_for_renewals_ends_when_the_session_is_renewed_or_has_ended(bool isRenewed)
    {
        await using ScriptedServer source = SourceWithHolder("15s");
        await using ScriptedServer target = Target([[]]);
        Task run = RunAsync(source, target, 0, "[  1.0s] Nothing stands in the way", "-dry-run");
        await _time.AdvanceWhenArmedAsync(_poll);
        await Eventually.TrueAsync(() => _time.NextDue == _poll, "the command waits again");

        if (isRenewed)
        {
            target.Responses["operator/migration/locks"] = "{'SessionAges':{'s':'00:00:00'},'LockDelays':{}}";
        }
        else
        {
            source.Responses["session/list"] = "[]";
        }

        _time.Advance(_poll);
        await run;
    }

    /// <summary>A session lasts twice its TTL, and the command adds 5 seconds. Waiting cannot remove another blocker.</summary>
    [Theory]
    [InlineData("1s", "-renewal-wait=45s", 7)]
    [InlineData("1h", "-renewal-wait=2s", 2)]
    [InlineData("", "-renewal-wait=45s", 0)]
    [InlineData("15s", "-hold-timeout=100ms", 0)]
    public async Task The_wait_for_renewals_is_bounded_and_holds_nothing(string ttl, string flag, int seconds)
    {
        await using ScriptedServer source = SourceWithHolder(ttl);
        await using ScriptedServer target = Target([[]]);
        long started = _time.GetTimestamp();

        await _time.AdvanceThroughTimersAsync(_poll, RunAsync(source, target, 2, "Blocker: session s on node \"n\" holds the lock", flag));

        Assert.Equal(TimeSpan.FromSeconds(seconds), _time.GetElapsedTime(started));
        Assert.DoesNotContain(Hold, target.Requests);
    }

    private static ScriptedServer Source(params string[][] snapshots) => new(isOurs: false, snapshots) { Responses = { ["kv/"] = "[]" } };

    private static ScriptedServer SourceWithHolder(string ttl)
    {
        ScriptedServer source =
            Source(["0 {'Node':'n'}", $"3 {{'ID':'s','Node':'n','TTL':'{ttl}','Behavior':'release'}}", "2 {'Key':'k','Session':'s'}"]);
        source.Responses["session/list"] = "[{'ID':'s'}]";
        return source;
    }

    private static ScriptedServer Target(params string[][] snapshots) => new(isOurs: true, snapshots)
    {
        HasSource = true,
        Responses =
        {
            ["operator/migration"] = "{'Mode':'relaying','Stage':1,'Sources':[],'RemainingClients':[],'UnpreparedServers':[]}",
            ["operator/migration/locks"] = "{'SessionAges':{},'LockDelays':{}}",
        },
    };

    private async Task RunAsync(ScriptedServer source, ScriptedServer target, int exitCode, string expected, params string[] flags)
    {
        using var output = new MemoryStream();
        var terminal = new Terminal(output, output, () => Stream.Null, _ => null, _time);
        string[] arguments = ["-http-addr=" + source.Address, "-target-http-addr=" + target.Address, .. flags];
        int code = await Task.Factory.StartNew(
            () => MigrationCommands.Create("migrate switch", terminal)!.Run(arguments),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default).InTimeAsync();

        string text = Encoding.UTF8.GetString(output.ToArray());
        Assert.True(code == exitCode && text.Contains(expected, StringComparison.Ordinal), $"exit code {code}: {text}");
    }
}
