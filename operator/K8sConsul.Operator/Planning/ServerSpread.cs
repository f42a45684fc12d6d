namespace K8sConsul.Operator.Planning;

/// <summary>Finds a node or a zone whose failure would cost the quorum. The default anti-affinity is only preferred. Pure.</summary>
public static class ServerSpread
{
    /// <param name="servers">Where each server runs. The zone is null if it is not known.</param>
    /// <param name="nodes">How many nodes Kubernetes is known to have. With one, there is no better place.</param>
    /// <returns>A notice, or null.</returns>
    public static string? Of(IReadOnlyList<(string Node, string? Zone)> servers, int nodes)
    {
        // Fewer servers tolerate no failure, wherever they run.
        if (servers.Count < 3)
        {
            return null;
        }

        string[] ofNodes = [.. servers.Select(static server => server.Node)];
        string[] ofZones = [.. servers.Select(static server => server.Zone).OfType<string>()];
        string? node = nodes > 1 || HasSeveral(ofNodes) ? Crowded("node", ofNodes, servers.Count) : null;
        return node ?? (HasSeveral(ofZones) ? Crowded("zone", ofZones, servers.Count) : null);
    }

    private static bool HasSeveral(string[] places) => places.Distinct(StringComparer.Ordinal).Count() > 1;

    private static string? Crowded(string kind, string[] places, int servers)
    {
        (string place, int count) = places.CountBy(static name => name, StringComparer.Ordinal).MaxBy(static pair => pair.Value);
        return count >= ServerPlan.Majority(servers)
            ? $"the {kind} {place} has {count} of the {servers} servers, so its failure would cost the quorum"
            : null;
    }
}
