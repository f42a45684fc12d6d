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

    /// <summary>Other rows are the same in both products, or hold no index at all, such as the CA's serial number.</summary>
    private static readonly string[] _rows =
    [
        "nodes", "services", "checks", "service_last_extinction", "gateway-services", "coordinates", "sessions", "config-entries",
        "connect-intentions",
    ];

    public static StateArchive Raise(StateArchive copy)
    {
        ulong index = copy.LastIndex + Lead;
        HashSet<string> raised = copy.All(CommandType.Register)
            .Select(static registration => registration.Map("Service").Text("Service"))
            .Where(static service => service.Length > 0)
            .Select(static service => ServiceFamily + service)
            .Concat(_rows)
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        return new StateArchive(
            copy.Header with { LastIndex = index },
            [
                .. copy.Records.Where(record => record.Type != CommandType.Index || !raised.Contains(record.Decode().Text("Key"))),
                .. raised.Select(row => StateRecord.Of(CommandType.Index, new Fields { ["Key"] = row, ["Value"] = index })),
            ]);
    }
}
