using System.Globalization;
using K8sConsul.Contracts.Model;
using K8sConsul.Contracts.Snapshot;
using K8sConsul.MessagePack;
using K8sConsul.State.Commands;

namespace K8sConsul.Cli.Commands.Snapshots;

/// <param name="body">One MessagePack value, valid during the call.</param>
internal delegate void RecordHandler(CommandType type, ReadOnlySpan<byte> body);

/// <summary>Reads the records of a snapshot archive one at a time, including those of types that this program cannot restore.</summary>
internal static class SnapshotRecords
{
    private const int RecordBytesMax = 64 * 1024 * 1024;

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
            using var splitter = new Splitter(handle);
            SnapshotMeta? meta = SnapshotArchive.TryRead(archive, splitter, long.MaxValue, out error);
            return meta is null || splitter.Length == 0 ? meta : throw new MsgPackFormatException("the state ends within a record");
        }
        catch (MsgPackFormatException failure)
        {
            error = $"failed to decode snapshot: {failure.Message}";
            return null;
        }
    }

    /// <summary>Hands on each record as soon as it is complete, and holds only the incomplete rest.</summary>
    private sealed class Splitter(RecordHandler handle) : MemoryStream
    {
        /// <summary>The header has no type byte; all records after it have one.</summary>
        private int _typeBytes;
        private MsgPackProgress _progress;

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            base.Write(buffer);
            ReadOnlySpan<byte> rest = GetBuffer().AsSpan(0, (int)Length);
            while (rest.Length > _typeBytes)
            {
                MsgPackExtent extent = MsgPackMeasure.Measure(rest[_typeBytes..], ref _progress, out long length);
                if (extent == MsgPackExtent.Invalid || length > RecordBytesMax)
                {
                    throw new MsgPackFormatException("a record is malformed or too large");
                }

                if (extent == MsgPackExtent.Incomplete)
                {
                    break;
                }

                if (_typeBytes > 0)
                {
                    handle((CommandType)rest[0], rest.Slice(1, (int)length));
                }

                rest = rest[(_typeBytes + (int)length)..];
                _typeBytes = 1;
            }

            rest.CopyTo(GetBuffer());
            SetLength(rest.Length);
        }
    }
}
