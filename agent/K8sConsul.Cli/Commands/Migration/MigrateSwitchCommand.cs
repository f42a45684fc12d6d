using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Go;
using K8sConsul.Server.Relaying;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>Moves the data between a relaying cluster and its source. The servers keep every step safe, so it may die at any one.</summary>
internal sealed partial class MigrateSwitchCommand : MigrateCommand
{
    private static readonly TimeSpan _renewalPollInterval = TimeSpan.FromMilliseconds(500);

    private readonly TargetFlags _target;
    private readonly AcceptedLosses _accepted;
    private readonly ListFlag<string> _lateNodes;
    private readonly Flag<bool> _overwrite;
    private readonly Flag<bool> _dryRun;
    private readonly Flag<TimeSpan> _holdTimeout;
    private readonly Flag<bool> _ignoreEstimate;
    private readonly Flag<TimeSpan> _renewalWait;

    public MigrateSwitchCommand(Terminal terminal)
        : base(terminal)
    {
        _target = new TargetFlags(Flags);
        _accepted = new AcceptedLosses(Flags);
        _lateNodes = Flags.Strings(
            "late-node", "The `name` of a node whose HashiCorp client or lock holders will move after the switch. May be repeated.");
        _overwrite = Flags.Bool("overwrite", "On the way back, replace the target's state even if it has data. That data is lost.");
        _dryRun = Flags.Bool("dry-run", "Only check and rehearse. Nothing is held or changed.");
        _holdTimeout = Flags.Duration("hold-timeout", "How long writes may wait, at most 55s. Default: 30s.", TimeSpan.FromSeconds(30));
        _ignoreEstimate = Flags.Bool("ignore-estimate", "Hold the writes even if the rehearsal expects the copy to exceed -hold-timeout.");
        _renewalWait = Flags.Duration(
            "renewal-wait", "How long to wait until each lock holder has renewed at our servers. Default: 45s.", LockHolders.DefaultWait);
    }

    protected override string UsageText => """
        Usage: consul migrate switch [options] -target-http-addr=ADDRESS

          Moves the data from HashiCorp's servers to the K8sConsul servers that relay
          to them. Writes wait while it is copied and compared, and reads go on. If the
          source runs K8sConsul, the data moves back, and those servers relay again.

          It first proves that all clients and all holders of locks use K8sConsul's
          servers, and rehearses the copy. Until then, nothing is held or changed.

          The HTTP API options are for the source, the -target options for the target.
          Only the way back needs a token of the target.

          The exit code is 0 after a switch, 2 if it was refused or the sides differ,
          and 1 on errors. An error that follows the switch says so.

              $ consul migrate switch -http-addr=old:8500 -target-http-addr=new:8500

        """;

    private MigrationChoices Choices =>
        new() { LateNodes = _lateNodes.Values, HoldMax = _ignoreEstimate.Value ? TimeSpan.MaxValue : _holdTimeout.Value };

    protected override int Migrate(IReadOnlyList<string> arguments)
    {
        if (HasTooMany(arguments, 0))
        {
            return ExitCode.Failure;
        }

        if (_holdTimeout.Value <= TimeSpan.Zero || _holdTimeout.Value > MigrationStatus.HoldMax)
        {
            return Fail($"-hold-timeout must be a positive duration of at most {GoDuration.Format(MigrationStatus.HoldMax)}");
        }

        using var sides = new SwitchSides(Http.ToOptions(Terminal), _target.ToOptions(Terminal));
        MigrationFacts facts = ObserveServers(sides);
        Progress($"Rehearsing the copy of {sides.From}");
        long started = Terminal.Clock.GetTimestamp();
        StateArchive original = sides.SaveSource(known: null);
        TimeSpan saving = Terminal.Clock.GetElapsedTime(started);
        facts = facts.With(original, sides.ListMembers());
        StateArchive copy = sides.Convert(original, Findings);
        Inventory expected = sides.Check(copy, Findings);
        TimeSpan estimate = HoldEstimate.Of(saving, Terminal.Clock.GetElapsedTime(started) - saving, sides.IsBack);
        facts = facts with { HoldEstimate = estimate };

        Findings.Add(Readiness.Judge(sides.Step, sides.IsBack ? facts : Await(WaitForRenewalsAsync(sides, facts)), Choices));
        if (!Report(_accepted))
        {
            return StopForFindings();
        }

        if (sides.IsBack
            && !_overwrite.Value
            && PrintItems(Comparison.DataOf(sides.Replaced.ToInventory(), expected).Select(static id => $"On the target: {id}")))
        {
            return Stop("The target has data. Nothing was changed. Use empty servers, or discard that data with -overwrite.");
        }

        PrintCounts(expected.Ids);
        Progress($"Writes are expected to wait for about {GoDuration.Format(estimate)}");
        if (_dryRun.Value)
        {
            Progress("Nothing stands in the way of the switch. Nothing was changed.");
            return ExitCode.Success;
        }

        return Switch(sides, new Rehearsal(original, copy), facts, facts.Relay!.Stage);
    }

    private MigrationFacts ObserveServers(SwitchSides sides)
    {
        if (sides.From.IsK8sConsul == sides.To.IsK8sConsul || !(sides.From.HasSource || sides.To.HasSource))
        {
            throw new CommandFailedException("One side must run HashiCorp's Consul, and the other K8sConsul with migration.source.");
        }

        sides.Source.CheckTopology(sides.From, Findings);
        sides.From.CheckTarget(sides.To, Findings);

        // It is read before the rehearsal, which is timed.
        _ = sides.Replaced;
        return new MigrationFacts
        {
            Relay = sides.Ours.ReadMigration(),
            Theirs = sides.IsBack ? sides.To : sides.From,
            TheirPeers = sides.Theirs.Send("listing the servers of", StatusApi.Peers()),
        };
    }

    /// <summary>Waits until each unproven session is renewed at our servers, has ended, or has had time to.</summary>
    /// <returns>The facts without the sessions that have ended.</returns>
    private async Task<MigrationFacts> WaitForRenewalsAsync(SwitchSides sides, MigrationFacts facts)
    {
        bool isHopeless = Findings.All.Concat(Readiness.Judge(sides.Step, facts with { Sessions = [] }, Choices)).Any(IsObstacle);
        long started = Terminal.Clock.GetTimestamp();
        for (bool isFirst = true; ; isFirst = false)
        {
            // The hold judges the sessions again, by a snapshot, in which ACLs hide none.
            HashSet<string> living = new(sides.Source.ListSessions(), StringComparer.Ordinal);
            facts = facts with
            {
                Sessions = [.. facts.Sessions.Where(session => living.Contains(session.Id))],
                SessionAges = sides.Ours.ReadLocks()?.SessionAges,
            };
            TimeSpan waited = Terminal.Clock.GetElapsedTime(started);
            int awaited = LockHolders.Unproven(facts, Choices).Count(session => waited < LockHolders.LifetimeOf(session));
            if (awaited == 0 || isHopeless || waited >= _renewalWait.Value)
            {
                return facts;
            }

            if (isFirst)
            {
                string limit = GoDuration.Format(_renewalWait.Value);
                Progress(FormattableString.Invariant($"Waiting up to {limit} for the renewals of unproven sessions: {awaited}"));
            }

            await Task.Delay(_renewalPollInterval, Terminal.Clock).ConfigureAwait(false);
        }
    }
}
