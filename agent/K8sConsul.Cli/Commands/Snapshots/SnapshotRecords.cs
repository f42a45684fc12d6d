using System.Globalization;
using K8sConsul.Contracts.Model;
using K8sConsul.Contracts.Snapshot;
using K8sConsul.MessagePack;
using K8sConsul.State.Commands;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Snapshots;

/// <param name="body">One MessagePack value, valid during the call.</param>
internal delegate void RecordHandler(CommandType type, ReadOnlySpan<byte> body);

/// <summary>Reads the records of a snapshot archive one at a time, including those of types that this program cannot restore.</summary>
internal static class SnapshotRecords
{
    /// <summary>Consul's names, by type number.</summary>
    private static readonly string[] _names =
    [
        "Register", "Deregister", "KVS", "Session", "ACL", "Tombstone", "CoordinateBatchUpdate", "PreparedQuery", "Txn", "Autopilot",
        "Area", "ACLBootstrap", "Intention", "ConnectCA", "ConnectCAProviderState", "ConnectCAConfig", "Index", "ACLToken",
        "ACLTokenDelete", "ACLPolicy", "ACLPolicyDelete", "ConnectCALeaf", "ConfigEntry", "ACLRole", "ACLRoleDelete", "ACLBindingRule",
        "ACLBindingRuleDelete", "ACLAuthMethod", "ACLAuthMethodDelete", "ChunkingState", "FederationState", "SystemMetadata",
    ];

    public static string NameOf(CommandType type) =>
        _names.ElementAtOrDefault((int)type) ?? Enum.GetName(type) ?? string.Create(CultureInfo.InvariantCulture, $"Unknown({(int)type})");

    /// <returns>Null if the archive is damaged. Checksums are verified after the last record.</returns>
    public static SnapshotMeta? TryRead(Stream archive, RecordHandler handle, out string error)
    {
        try
        {
            var splitter = new RecordSplitter();
            using var sink = new CallbackStream(piece => Feed(splitter, piece, handle));
            SnapshotMeta? meta = SnapshotArchive.TryRead(archive, sink, long.MaxValue, out error);
            if (meta is not null)
            {
                splitter.Finish();
            }

            return meta;
        }
        catch (MsgPackFormatException failure)
        {
            error = $"failed to decode snapshot: {failure.Message}";
            return null;
        }
    }

    /// <summary>Hands on each record as soon as it is complete, and stores nothing.</summary>
    private static void Feed(RecordSplitter splitter, ReadOnlyMemory<byte> piece, RecordHandler handle)
    {
        foreach (StateRecord record in splitter.Feed(piece))
        {
            handle(record.Type, record.Body.Span);
        }
    }
}
