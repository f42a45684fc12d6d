using K8sConsul.Go;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>The part of <see cref="Readiness"/> that keeps a lock from having two holders.</summary>
/// <remarks>
/// After a switch, each session exists on both sides, and expires on the side that its program does not use. The lock is then free there.
/// So every program that holds a lock, or waits for one, must use our servers.
/// </remarks>
internal static class LockHolders
{
    /// <summary>For a leader that ends a session late.</summary>
    private static readonly TimeSpan _slack = TimeSpan.FromSeconds(5);

    /// <summary>The default wait for renewals shows whether a session with such a TTL is abandoned. Lock libraries use 15 s.</summary>
    private static readonly TimeSpan _shortTtl = TimeSpan.FromSeconds(20);

    /// <summary>How long a command waits for renewals by default.</summary>
    public static TimeSpan DefaultWait { get; } = (2 * _shortTtl) + _slack;

    /// <summary>How long a session lasts without a renewal. Waiting any longer for one is useless.</summary>
    /// <returns>Zero for a session that needs no renewals.</returns>
    public static TimeSpan LifetimeOf(SessionFacts session) => session.Ttl > TimeSpan.Zero ? (2 * session.Ttl) + _slack : TimeSpan.Zero;

    public static IEnumerable<Finding> BeforeSwitch(MigrationFacts seen, MigrationChoices chosen)
    {
        if (seen.SessionAges is null && seen.Sessions.Count > 0)
        {
            yield return Finding.Loss(
                "our servers run release 2.4, which neither records renewals nor takes over lock delays, so a lock may get two holders; "
                + "upgrade them, or accept this if all programs use K8sConsul agents");
        }

        foreach (SessionFacts session in Unproven(seen, chosen))
        {
            if (!Blocks(session))
            {
                yield return Finding.Loss(
                    $"{session} holds no lock, but its program may take one at the old servers after the switch, "
                    + "which then has two holders; point the program at a K8sConsul agent, or destroy the session");
                continue;
            }

            string role = session.Keys.Count > 0 ? $"holds the lock {GoText.Quote(session.Keys[0])}" : "may be waiting for a lock";
            yield return Finding.Blocker(
                $"{session} {role}, and our servers have not seen it renewed; "
                + "point its program at a K8sConsul agent, destroy the session, or name its node with -late-node");
        }
    }

    /// <summary>Says early which machines run both a server and programs with sessions.</summary>
    public static IEnumerable<Finding> OnServers(MigrationFacts seen)
    {
        HashSet<string> used = seen.Sessions.Select(static session => session.Node).ToHashSet(StringComparer.OrdinalIgnoreCase);
        return seen.Nodes
            .Where(node => node.IsServer && used.Contains(node.Name))
            .Select(static node => Finding.About(
                Severity.Note,
                new ItemId(ItemId.NodeKind, node.Name),
                "programs have sessions at this server; before a switch, point them at a K8sConsul client agent on that machine"));
    }

    /// <summary>The sessions that stand in the way of a switch until our servers renew them, or until they end.</summary>
    public static IEnumerable<SessionFacts> Unproven(MigrationFacts seen, MigrationChoices chosen)
    {
        HashSet<string> moved =
            seen.Nodes.Where(static node => node.HasMoved).Select(static node => node.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        return seen.Sessions.Where(session => !chosen.IsLate(session.Node) && !IsOurs(session));

        bool IsOurs(SessionFacts session)
        {
            if (seen.SessionAges is null)
            {
                return moved.Contains(session.Node);
            }

            bool wasSeen = seen.SessionAges.TryGetValue(session.Id, out TimeSpan age);
            if (session.Ttl == TimeSpan.Zero)
            {
                return wasSeen || moved.Contains(session.Node);
            }

            // One that has outlived our last renewal is renewed elsewhere by now.
            return wasSeen && age <= LifetimeOf(session);
        }
    }

    /// <summary>Any other session may have been abandoned long ago, so the user may answer for it.</summary>
    private static bool Blocks(SessionFacts session) => session.Keys.Count > 0 || (session.Ttl > TimeSpan.Zero && session.Ttl <= _shortTtl);
}
