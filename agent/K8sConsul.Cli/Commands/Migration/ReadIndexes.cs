using K8sConsul.State.Commands;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>Keeps the index of a read from falling when the other product begins to answer it.</summary>
/// <remarks>
/// Both take it from rows of the index table, but not from the same ones, and the catalog changes with gossip even during a hold. So the
/// copy counts as a change of all these rows. Records keep their own indexes, which clients hold for check-and-set.
/// </remarks>
internal static class ReadIndexes
{
    /// <summary>More than the side that serves reads can add to its index during a hold.</summary>
    private const ulong Lead = 100_000;

    private const string ServiceFamily = "service.";

    /// <summary>From <see cref="FirstWithPeers"/> on, Consul reads the rows of its own catalog under this prefix.</summary>
    private const string LocalPeer = "peer.~:";

    private static readonly string[] _catalogRows = ["nodes", "services", "checks", "service_last_extinction"];

    /// <summary>Other rows are the same in both products, or hold no index at all, such as the CA's serial number.</summary>
    private static readonly string[] _otherRows = ["gateway-services", "coordinates", "sessions", "config-entries", "connect-intentions"];

    public static Version FirstWithPeers { get; } = new(1, 13);

    /// <param name="withPeerRows">Whether the copy is for a release of Consul that has peers.</param>
    public static StateArchive Raise(StateArchive copy, bool withPeerRows)
    {
        ulong index = copy.LastIndex + Lead;
        List<Fields> catalog = [.. copy.All(CommandType.Register)];
        HashSet<string> raised = new(_catalogRows, StringComparer.OrdinalIgnoreCase);
        raised.UnionWith(catalog
            .Select(static registration => registration.Map("Service").Text("Service"))
            .Where(static service => service.Length > 0)
            .Select(static service => ServiceFamily + service));
        if (withPeerRows)
        {
            raised.UnionWith([.. raised.Concat(LaterRows(catalog)).Select(static row => LocalPeer + row)]);
        }

        raised.UnionWith(_otherRows);
        return new StateArchive(
            copy.Header with { LastIndex = index },
            [
                .. copy.Records.Where(record => record.Type != CommandType.Index || !raised.Contains(record.Decode().Text("Key"))),
                .. raised.Select(row => StateRecord.Of(CommandType.Index, new Fields { ["Key"] = row, ["Value"] = index })),
            ]);
    }

    /// <summary>The rows that those releases have besides. The service of the servers is added to the copy later.</summary>
    private static IEnumerable<string> LaterRows(List<Fields> catalog) =>
    [
        "node_last_extinction",
        ServiceFamily + "consul",
        "service_kind.typical",
        .. catalog.Select(static registration => "node." + registration.Text("Node")),
        .. catalog.Select(static registration => registration.Map("Service").Text("Kind"))
            .Where(static kind => kind.Length > 0)
            .Select(static kind => "service_kind." + kind),
    ];
}
