using K8sConsul.Go;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>The part of <see cref="Readiness"/> about agents. A HashiCorp client uses the old servers for as long as they run.</summary>
internal static class UnmovedClients
{
    private const int ListedNamesMax = 10;

    public static IEnumerable<Finding> BeforeSwitch(MigrationFacts seen, MigrationChoices chosen)
    {
        foreach (string client in Running(seen).Where(name => !chosen.IsLate(name)))
        {
            yield return Finding.Blocker(
                $"client {GoText.Quote(client)} still runs HashiCorp's Consul; move it, or name it with -late-node");
        }

        foreach (NodeFacts node in seen.Nodes.Where(node => node is { IsUnmovedClient: true, Presence: not Presence.Alive }))
        {
            if (!chosen.IsLate(node.Name))
            {
                yield return Finding.Blocker(
                    $"client {GoText.Quote(node.Name)} is off, and has not moved; start it with K8sConsul, name it with -late-node, "
                    + "or remove it with 'consul force-leave -prune' at an old server");
            }
        }

        // Most are gone for good, but a machine that was shut down has left too.
        foreach (NodeFacts node in seen.Nodes.Where(node => HasLeft(node) && !chosen.IsLate(node.Name)))
        {
            yield return Finding.Loss(
                $"client {GoText.Quote(node.Name)} has left, and would use the old servers if it started again; start it with K8sConsul, "
                + "name it with -late-node, or accept this if it is gone for good");
        }
    }

    public static IEnumerable<Finding> BeforeFinish(MigrationFacts seen)
    {
        HashSet<string> running = new(seen.Relay is null ? [] : Running(seen), StringComparer.OrdinalIgnoreCase);
        foreach (string client in running)
        {
            yield return Finding.Blocker($"client {GoText.Quote(client)} still runs HashiCorp's Consul; move it");
        }

        foreach (NodeFacts node in seen.Nodes.Where(node => IsMissing(node, seen) && !running.Contains(node.Name)))
        {
            string advice = node.IsServer ? "restart this old server as a client" : "start its agent";
            yield return Finding.Blocker(
                $"node {GoText.Quote(node.Name)} has not joined the new servers; {advice}, or remove the node with -remove-missing");
        }

        if (seen.Relay is not null && OfThoseThatLeft(seen) is { } note)
        {
            yield return note;
        }
    }

    /// <summary>Whether the new servers wait for the agent of a node.</summary>
    /// <remarks>In a shared pool, our leader gives <c>serfHealth</c> to HashiCorp's clients too, so only their tags tell.</remarks>
    public static bool IsMissing(NodeFacts node, MigrationFacts seen) =>
        node is { IsPending: true, HasSerfHealth: false } || (seen.Relay is { UsesSource: false } && node.IsUnmovedClient);

    /// <summary>ACLs may hide members from the command, but not from the status.</summary>
    private static IEnumerable<string> Running(MigrationFacts seen)
    {
        IEnumerable<string> listed = seen.Nodes.Where(static node => node.Presence != Presence.Unknown).Select(static node => node.Name);
        IEnumerable<string> hidden = (seen.Relay?.RemainingClients ?? []).Except(listed, StringComparer.OrdinalIgnoreCase);
        return seen.Nodes
            .Where(static node => node is { IsUnmovedClient: true, Presence: Presence.Alive })
            .Select(static node => node.Name)
            .Concat(hidden);
    }

    private static bool HasLeft(NodeFacts node) => node is { Presence: Presence.Left, IsServer: false, HasMoved: false };

    /// <summary>They have neither services nor sessions, so they do not keep the old servers from stopping.</summary>
    private static Finding? OfThoseThatLeft(MigrationFacts seen)
    {
        List<NodeFacts> left = [.. seen.Nodes.Where(HasLeft)];
        if (left.Count == 0)
        {
            return null;
        }

        string names = string.Join(", ", left.Take(ListedNamesMax).Select(static node => GoText.Quote(node.Name)));
        string more = left.Count > ListedNamesMax ? FormattableString.Invariant($" and {left.Count - ListedNamesMax} more") : string.Empty;
        return Finding.Note($"these HashiCorp clients have left, and must not start again before they run K8sConsul: {names}{more}");
    }
}
