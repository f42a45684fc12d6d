using K8sConsul.Go;
using K8sConsul.Server.Relaying;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>What stands in the way of moving one machine at a time.</summary>
internal static class SwitchRules
{
    /// <summary>A relaying server may hold one blocking query for each watch of each of its clients.</summary>
    private const int PlainRequestsMin = 10_000;

    /// <summary>Says which nodes must wait for the switch, and what the relay needs of the source.</summary>
    public static void Advise(DatacenterSettings source, Inventory state, Findings findings)
    {
        foreach (ItemId service in state.Ids.Where(id => id.Kind == ItemId.Service && NeedsCertificate(state[id])))
        {
            var node = new ItemId(ItemId.NodeKind, service.Node);
            findings.Add(Severity.Note, node, "cannot move before the switch, because the relay gives it no certificates for the mesh");
        }

        if (source.PlainRequestsMax is < PlainRequestsMin and int limit)
        {
            findings.Add(
                Severity.Note,
                $"this server takes only {limit} requests at a time from a relaying server; to move one machine at a time, "
                + "open its HTTPS port or raise limits.http_max_conns_per_client");
        }

        static bool NeedsCertificate(Fields service) => service.Has("Kind") || service.Map("Connect").Has("Native");
    }

    /// <summary>The hold repeats the work of the rehearsal, and adds a restore and two more snapshots.</summary>
    public static void CheckDuration(TimeSpan rehearsal, TimeSpan holdTimeout, Findings findings)
    {
        TimeSpan estimate = 3 * rehearsal;
        if (estimate > holdTimeout)
        {
            findings.Add(
                Severity.Note,
                $"the copy may take {GoDuration.Format(TimeSpan.FromSeconds(Math.Ceiling(estimate.TotalSeconds)))}, and would then fail; "
                + "raise -hold-timeout, or run this command on a faster machine");
        }
    }

    /// <summary>The sessions of the copy that the source has ended, but not for a lack of the renewals that now go to the target.</summary>
    /// <remarks>Consul ends a session after twice its TTL. So one that it ends within one TTL of the commit was overdue before.</remarks>
    /// <param name="left">The sessions that the source had at most <paramref name="sinceCommit"/> after the commit.</param>
    public static IEnumerable<string> EndedSessions(StateArchive copied, IEnumerable<string> left, TimeSpan sinceCommit)
    {
        return copied.All(CommandType.Session)
            .Where(session => !MayLackRenewals(session))
            .Select(static session => session.Text("ID"))
            .Except(left, StringComparer.Ordinal);

        bool MayLackRenewals(Fields session) =>
            GoDuration.TryParse(session.Text("TTL"), out TimeSpan ttl, out _) && ttl > TimeSpan.Zero && ttl <= sinceCommit;
    }

    /// <param name="theirPeers">The Raft addresses of the HashiCorp cluster that the user has named.</param>
    /// <param name="lateNodes">The clients that the user will move after the switch.</param>
    public static void Check(MigrationStatus status, bool isBack, List<string> theirPeers, IEnumerable<string> lateNodes, Findings findings)
    {
        MigrationMode needed = isBack ? MigrationMode.Own : MigrationMode.Relaying;
        if (status.HoldsWrites)
        {
            Block("another switch holds the writes; wait until it ends, or until its -hold-timeout has passed");
        }
        else if (!status.Is(needed))
        {
            Block($"the mode is {GoText.Quote(status.Mode)}, and this direction needs {GoText.Quote(MigrationStatus.NameOf(needed))}");
        }

        foreach (string server in status.UnpreparedServers)
        {
            Block($"server {GoText.Quote(server)} has no migration.source");
        }

        if (status.SourcesDiffer)
        {
            Block("migration.source differs between the servers, so they may relay to different clusters");
        }

        if (isBack && status.TokenError is { } error)
        {
            Block(error);
        }

        // A failed server must not keep a datacenter from leaving it.
        bool needsAll = isBack || status.Sources.TrueForAll(static source => source.Error.Length > 0);
        foreach (SourceStatus source in status.Sources)
        {
            if (source.Leader.Length > 0 && !theirPeers.Contains(source.Leader))
            {
                Block($"migration.source {source.Address} belongs to another cluster than the one that this command was given");
            }
            else if (source.Error.Length > 0)
            {
                findings.Add(needsAll ? Severity.Blocker : Severity.Note, $"migration.source {source.Address}: {source.Error}");
            }
        }

        foreach (string client in isBack ? [] : status.RemainingClients.Except(lateNodes, StringComparer.Ordinal))
        {
            Block($"client {GoText.Quote(client)} still runs HashiCorp's Consul; move it, or name it with -late-node");
        }

        void Block(string text) => findings.Add(Severity.Blocker, text);
    }
}
