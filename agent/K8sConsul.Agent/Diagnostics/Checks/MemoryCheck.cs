using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Api.Memory;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>Whether the data fits into the servers' memory.</summary>
internal static class MemoryCheck
{
    private const string NextStep =
        "Delete keys or services, or raise the memory limit of all servers. Unless you change it in place, restart them one at a time.";

    /// <summary>A server computes its limit from the size of its heap, which was rounded.</summary>
    private const long RoundingBytes = 1024;

    /// <summary>How long a refusal stays on the screen.</summary>
    private static readonly TimeSpan _refusalAgeMax = TimeSpan.FromMinutes(10);

    public static PartStatus Run(Observations seen)
    {
        if (!seen.Cluster.HasValue)
        {
            return PartStatus.Unseen(seen.Cluster.Gap);
        }

        // All servers hold the same data, so the fullest one speaks for all. Only a leader refuses writes.
        (string Name, MemoryUsage Usage)[] servers =
        [
            .. seen.Cluster.Value.Servers
                .Where(static server => server.Memory is not null)
                .Select(static server => (server.Name, Usage: server.Memory!))
                .OrderByDescending(static server => server.Usage.DataBytes / (double)server.Usage.DataBytesMax),
        ];
        Gap? gap = seen.Cluster.Value.VitalsGap();
        if (servers.Length == 0)
        {
            return new PartStatus(string.Empty, [], gap);
        }

        Problem? worst = servers
            .OrderByDescending(static server => server.Usage.LastRefusal)
            .Select(server => Judge(server.Name, server.Usage, seen.Now))
            .OfType<Problem>()
            .MaxBy(static problem => problem.Severity);
        string summary = $"at most {Phrases.Percent(servers[0].Usage.DataBytes, servers[0].Usage.DataBytesMax)} used";
        if (servers[0].Usage.ChangedLimitBytes > 0)
        {
            summary += $"; the limit of {servers[0].Name} was changed to {Phrases.Size(servers[0].Usage.ChangedLimitBytes)}";
        }

        List<Problem> problems = worst is null ? [] : [worst];
        problems.AddRange(servers
            .Where(static server => server.Usage.ChangedLimitBytes > server.Usage.LimitBytes + RoundingBytes)
            .Select(static server => NeedsRestart(server.Name, server.Usage)));
        return new PartStatus(summary, [.. problems], gap);
    }

    private static Problem NeedsRestart(string server, MemoryUsage usage) => new(
        "memory-limit-raised",
        Severity.Notice,
        $"Server {server} uses only {Phrases.Size(usage.LimitBytes)} of its new memory limit of {Phrases.Size(usage.ChangedLimitBytes)}.",
        "The limit was raised by more than a running process can use.",
        "Restart the server.");

    private static Problem? Judge(string server, MemoryUsage usage, DateTimeOffset now)
    {
        string cause = $"The data takes {Phrases.Size(usage.DataBytes)} of the {Phrases.Size(usage.DataBytesMax)} "
            + $"that a memory limit of {Phrases.Size(usage.LimitBytes)} allows.";
        bool isOver = usage.ChangedLimitBytes > 0 && usage.DataBytes > usage.DataBytesMax;
        string excess = $"Server {server} has more data than its memory limit allows.";
        if (usage.LastRefusal is not { } last || now - last > _refusalAgeMax)
        {
            string symptom = isOver ? excess : $"Server {server} is near its memory limit.";
            return usage.IsNearLimit ? new Problem("memory-limit", Severity.Degraded, symptom, cause, NextStep) : null;
        }

        string refusals = $"It has refused {Phrases.Count(usage.RefusedWrites, "write")}, the last one {Phrases.Duration(now - last)} ago.";
        string condition = isOver ? excess : $"Server {server} is at its memory limit.";
        return usage.IsNearLimit
            ? new Problem("memory-limit", Severity.Degraded, $"{condition} {refusals}", cause, NextStep)
            : new Problem(
                "memory-refusals",
                Severity.Notice,
                $"Server {server} was short of memory. {refusals}",
                cause,
                "Repeat the refused writes.");
    }
}
