using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Server.Relaying;
using K8sConsul.State;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>How far a migration from HashiCorp's Consul has come, and whether its servers can be reached.</summary>
internal static class MigrationCheck
{
    public const string Name = "migration";

    private const string WayBack = "For the way back, keep the setting, and run \"consul migrate switch\" with our servers as the source.";

    public static PartStatus Run(Observations seen)
    {
        Observed<MigrationStatus> migration = seen.Migration!;
        if (!migration.HasValue)
        {
            return PartStatus.Unseen(migration.Gap);
        }

        MigrationStatus status = migration.Value;
        int healthy = status.Sources.Count(static source => source.Error.Length == 0);
        string summary = $"{status.Mode}; {Phrases.Number(healthy)} of {Phrases.Count(status.Sources.Count, "source")} healthy; "
            + $"{Phrases.Count(status.RemainingClients.Count, "client")} to move";
        List<Problem> problems = [.. status.UsesSource ? WhileRelaying(status) : WithOwnData(status)];
        if (status.HoldsWrites)
        {
            problems.Add(new Problem(
                "migration-unfinished",
                Severity.Notice,
                "Writes wait while \"consul migrate switch\" copies the data.",
                string.Empty,
                "Wait for the command. If it was killed, the writes go on after its -hold-timeout."));
        }

        return new PartStatus(summary, [.. problems], migration.Gap);
    }

    private static IEnumerable<Problem> WhileRelaying(MigrationStatus status)
    {
        if (status.Sources.FindAll(static source => source.Error.Length > 0) is [var first, ..] failing)
        {
            yield return new Problem(
                "migration-source",
                failing.Count == status.Sources.Count ? Severity.Down : Severity.Degraded,
                $"Requests cannot be relayed to {Phrases.List(failing.ConvertAll(static source => source.Address))}.",
                Phrases.Sentence($"{first.Address}: {first.Error}"),
                ErrorAdvice.CheckRelaySource)
            {
                IsRootCause = true,
            };
        }

        if (status.UnpreparedServers.Count > 0)
        {
            yield return new Problem(
                "migration-setting",
                Severity.Degraded,
                $"Requests fail at {Phrases.List(status.UnpreparedServers)}.",
                "The cluster relays, but not every server has migration.source.",
                "Add the setting, and restart each such server.");
        }

        if (status.SourcesDiffer)
        {
            yield return new Problem(
                "migration-setting",
                Severity.Degraded,
                "The servers differ in migration.source.",
                "Only the addresses of one server were checked, so requests may fail at the others.",
                "Give all servers the same addresses, and restart those that you change.");
        }

        if (status.HoldsWrites)
        {
            yield break;
        }

        bool hasClients = status.RemainingClients.Count > 0;
        string step = hasClients ? "Move the clients one at a time." : "Run \"consul migrate switch\".";

        // The way back leaves the same state as a switch that was cancelled.
        if (status.Stage > 1)
        {
            step = "If you have taken the way back, move the clients back to HashiCorp's Consul. Otherwise: " + step;
        }

        yield return new Problem(
            "migration-unfinished",
            Severity.Notice,
            "HashiCorp's servers have the data, and ours relay to them.",
            hasClients ? $"HashiCorp's Consul still runs on {Phrases.List(status.RemainingClients)}." : "All clients run K8sConsul.",
            step);
    }

    private static IEnumerable<Problem> WithOwnData(MigrationStatus status)
    {
        if (status.RemainingClients.Count > 0)
        {
            yield return new Problem(
                "migration-split",
                Severity.Degraded,
                $"Some clients do not see the data of our servers: {Phrases.List(status.RemainingClients)}.",
                "They run HashiCorp's Consul, and our servers do not relay.",
                status.Stage == 0 ? "To relay, start new servers with empty data directories." : "Restart them with K8sConsul.");
        }
        else if (status.Stage == 0)
        {
            yield return new Problem(
                "migration-unfinished",
                Severity.Notice,
                "Our servers have migration.source, but have never relayed.",
                "They had data of their own, so no switch has copied that of HashiCorp's servers.",
                "To relay, start new servers with empty data directories. " + WayBack);
        }
        else if (status.Is(MigrationMode.Own))
        {
            yield return new Problem(
                "migration-unfinished",
                Severity.Notice,
                "Our servers have the data, and still have migration.source.",
                string.Empty,
                $"{StepAfterSwitch(status)} {WayBack}");
        }
    }

    private static string StepAfterSwitch(MigrationStatus status)
    {
        if (status.Sources.Count > 0 && status.Sources.TrueForAll(static source => source.Error.Length > 0))
        {
            return "If you have stopped the old servers, remove the setting.";
        }

        // An attempt to go back clears the index that the flag needs.
        string flag = status.SourceIndex > 0 ? " with -old-http-addr" : string.Empty;
        return $"Run \"consul migrate finish\"{flag}, stop the old servers, and remove the setting.";
    }
}
