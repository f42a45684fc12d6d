using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Server.Backups;
using K8sConsul.Server.Overview;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>Whether the servers with <c>backup.path</c> save and copy their backups. Each server judges its own.</summary>
internal static class BackupCheck
{
    public const string Name = "backups";

    private static readonly Step _saving = new(
        "backup",
        "backup",
        static server => server.Backups,
        "Correct what the cause names, such as the owner of backup.path. The server tries again by itself. "
        + "If its own backups fill the disk, lower backup.keep or backup.keep_daily, and restart it.");

    private static readonly Step _copying = new(
        "backup-copy",
        "copied backup",
        static server => server.BackupCopies,
        "Run backup.copy_command on that server as the agent's user, and correct it or its target. The server tries again by itself.");

    /// <summary>A datacenter may be backed up in another way, so this part exists only where a server has the setting.</summary>
    public static bool Applies(Observations seen) =>
        seen.Cluster.Value?.Servers.Exists(static server => server.Backups is not null) == true;

    public static PartStatus Run(Observations seen)
    {
        ClusterOverview cluster = seen.Cluster.Value!;
        List<Problem> problems =
        [
            .. cluster.Servers.Select(server => Judge(_saving, server, seen.Now)).OfType<Problem>(),
            .. cluster.Servers.Select(server => Judge(_copying, server, seen.Now)).OfType<Problem>(),
        ];
        string copies = $"newest copy {AgeOfNewest(_copying)}";
        if (cluster.Servers.TrueForAll(static server => server.BackupCopies is null))
        {
            copies = "no copies";

            // A server that does not respond may be the one that copies.
            if (cluster.Servers.TrueForAll(static server => server.Responds))
            {
                problems.Add(new Problem(
                    "backups-not-copied",
                    Severity.Notice,
                    "No server copies its backups to another place.",
                    "None has backup.copy_command, so the backups may be lost together with the servers.",
                    "Set backup.copy_command on the servers, and restart them one at a time."));
            }
        }

        return new PartStatus($"newest {AgeOfNewest(_saving)}, {copies}", problems, cluster.VitalsGap());

        string AgeOfNewest(Step step) =>
            cluster.Servers.Max(server => step.Of(server)?.Newest) is { } newest ? $"{Age(newest, seen.Now)} old" : "pending";
    }

    private static Problem? Judge(Step step, OverviewServer server, DateTimeOffset now)
    {
        if (step.Of(server) is not { } report || report is { IsOverdue: false, Error.Length: 0 })
        {
            return null;
        }

        string state = report.Newest is { } newest
            ? $"The newest {step.Noun} of server {server.Name} is {Age(newest, now)} old"
            : $"Server {server.Name} has no {step.Noun}";
        string cause = report.Error.Length > 0 ? Phrases.Sentence(report.Error) : string.Empty;
        Problem problem = report.IsOverdue
            ? new Problem($"{step.Kind}-overdue", Severity.Degraded, $"{state}.", cause, step.NextStep)
            : new Problem($"{step.Kind}-failing", Severity.Notice, $"{state}, and its last attempt has failed.", cause, step.NextStep);
        return problem with { Nodes = [server.Name] };
    }

    /// <summary>The server's clock may be ahead of the observer's.</summary>
    private static string Age(DateTimeOffset time, DateTimeOffset now) => Phrases.Duration(time < now ? now - time : TimeSpan.Zero);

    private sealed record Step(string Kind, string Noun, Func<OverviewServer, BackupReport?> Of, string NextStep);
}
