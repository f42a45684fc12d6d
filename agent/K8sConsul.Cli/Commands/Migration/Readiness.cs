using System.Diagnostics;
using K8sConsul.Go;
using K8sConsul.Server.Relaying;
using K8sConsul.State;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

internal enum MigrationStep
{
    /// <summary>May clients move behind a relay?</summary>
    Check,

    /// <summary>May our servers take the data?</summary>
    Switch,

    /// <summary>May the old servers be stopped?</summary>
    Finish,

    /// <summary>May HashiCorp's servers take the data back?</summary>
    Return,
}

/// <summary>The one judgement of whether a datacenter is ready for a step of a migration. It reads nothing by itself.</summary>
/// <remarks>It is about agents, programs and servers. <see cref="ImportRules"/> and <see cref="LegacyExport"/> judge the data.</remarks>
internal static class Readiness
{
    /// <returns>The step may be taken if there is no blocker, and if the user accepts each loss.</returns>
    public static IEnumerable<Finding> Judge(MigrationStep step, MigrationFacts seen, MigrationChoices chosen) => step switch
    {
        MigrationStep.Check => [.. RelayLimits.BeforeMove(seen), .. LockHolders.OnServers(seen)],

        // Everything else would be judged by a side that does not have the data.
        MigrationStep.Switch when seen.Relay is { Stage: 0 } first && first.Is(MigrationMode.Own) =>
        [
            Finding.Blocker("our servers have data of their own, so they have never relayed, and no switch has copied anything; "
                + "start new servers with empty data directories"),
        ],
        MigrationStep.Switch when seen.Relay?.Is(MigrationMode.Own) == true =>
            [Finding.Blocker("the mode is \"own\", so our servers have the data already; after a switch, run 'consul migrate finish'")],
        MigrationStep.Return when seen.Relay?.Is(MigrationMode.Relaying) == true =>
            [Finding.Blocker("the mode is \"relaying\", so HashiCorp's servers have the data already, and clients can move back")],
        MigrationStep.Switch =>
        [
            .. OfRelay(seen, MigrationMode.Relaying),
            .. UnmovedClients.BeforeSwitch(seen, chosen),
            .. LockHolders.BeforeSwitch(seen, chosen),
            .. OfHold(seen, chosen),
        ],
        MigrationStep.Finish => [.. UnmovedClients.BeforeFinish(seen), .. OfOldServers(seen)],
        MigrationStep.Return => [.. OfRelay(seen, MigrationMode.Own), .. RelayLimits.BeforeReturn(seen), .. OfHold(seen, chosen)],
        _ => throw new UnreachableException(),
    };

    private static IEnumerable<Finding> OfRelay(MigrationFacts seen, MigrationMode needed)
    {
        MigrationStatus status = seen.Relay ?? throw new ArgumentException("a switch needs the status of the relay", nameof(seen));
        bool isBack = needed == MigrationMode.Own;
        if (status.HoldsWrites)
        {
            yield return Finding.Blocker("another switch holds the writes; wait until it ends, or until its -hold-timeout has passed");
        }
        else if (!status.Is(needed))
        {
            yield return Finding.Blocker(
                $"the mode is {GoText.Quote(status.Mode)}, and this direction needs {GoText.Quote(MigrationStatus.NameOf(needed))}");
        }

        foreach (string server in status.UnpreparedServers)
        {
            yield return Finding.Blocker($"server {GoText.Quote(server)} has no migration.source");
        }

        if (status.SourcesDiffer)
        {
            yield return Finding.Blocker("migration.source differs between the servers, so they may relay to different clusters");
        }

        if (isBack && status.TokenError is { } error)
        {
            yield return Finding.Blocker(error);
        }

        // A failed server must not keep a datacenter from leaving it.
        bool needsAll = isBack || status.Sources.TrueForAll(static source => source.Error.Length > 0);
        foreach (SourceStatus source in status.Sources)
        {
            if (source.Leader.Length > 0 && !seen.TheirPeers.Contains(source.Leader, StringComparer.Ordinal))
            {
                yield return Finding.Blocker(
                    $"migration.source {source.Address} belongs to another cluster than the one that this command was given");
            }
            else if (source.Error.Length > 0)
            {
                string text = $"migration.source {source.Address}: {source.Error}";
                yield return needsAll ? Finding.Blocker(text) : Finding.Note(text);
            }
        }
    }

    private static IEnumerable<Finding> OfHold(MigrationFacts seen, MigrationChoices chosen)
    {
        if (seen.HoldEstimate > chosen.HoldMax)
        {
            string advice = seen.HoldEstimate <= MigrationStatus.HoldMax
                ? "raise -hold-timeout"
                : $"no hold may exceed {GoDuration.Format(MigrationStatus.HoldMax)}, so delete data or use faster machines";
            yield return Finding.Blocker(
                $"the copy would take about {GoDuration.Format(seen.HoldEstimate)}, and fail after the -hold-timeout of "
                + $"{GoDuration.Format(chosen.HoldMax)}; {advice}, or try it anyway with -ignore-estimate");
        }
    }

    private static IEnumerable<Finding> OfOldServers(MigrationFacts seen)
    {
        if (seen.Relay is { } status && !status.Is(MigrationMode.Own))
        {
            yield return Finding.Blocker($"the mode is {GoText.Quote(status.Mode)}, so HashiCorp's servers must keep running");
        }

        foreach (SessionFacts session in seen.Sessions)
        {
            yield return Finding.Blocker(
                $"{session} was used at the old servers after the switch, so a program may hold locks there; "
                + "point it at a K8sConsul agent, and destroy the session at the old servers");
        }

        foreach (LaterWrite write in seen.LaterWrites)
        {
            string written = $"Written to the old servers after the switch: {write.Item}";
            string text = write.Change switch
            {
                LaterChange.Written => written,
                LaterChange.Deleted => $"Deleted at the old servers after the switch: {write.Item}",
                LaterChange.WrittenOrReleased =>
                    $"Changed on both sides after the switch: {write.Item}; if it was a lock, the old servers have only released it "
                    + "and their value is outdated, so accept this; otherwise compare the values",
                _ => throw new UnreachableException(),
            };

            // Any later expiry at the old servers can make a write look like a release.
            string? identity = write.Change == LaterChange.WrittenOrReleased ? written : null;
            yield return new Finding(Severity.Loss, text, write.Item) { Identity = identity };
        }
    }
}
