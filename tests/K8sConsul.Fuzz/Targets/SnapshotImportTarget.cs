using K8sConsul.MessagePack;
using K8sConsul.State.Migration;
using K8sConsul.State.Snapshots;

namespace K8sConsul.Fuzz;

/// <summary>
/// Converts <c>state.bin</c> as a leader does before a restore. <c>consul migrate</c> sends a state that it has converted already, so a
/// second conversion must change nothing.
/// </summary>
internal static class SnapshotImportTarget
{
    public static void Run(byte[] input) => Require.RoundTrip(input, Convert, failure => failure is MsgPackFormatException);

    private static byte[] Convert(byte[] state)
    {
        IEnumerable<StateRecord> records = RecordStream.Split(state.Chunk(100).Select(piece => (ReadOnlyMemory<byte>)piece));
        SnapshotHeader header = RecordStream.HeaderOf(state);
        if (!SnapshotImport.IsNeededFor(records))
        {
            return state;
        }

        var findings = new Findings();
        IEnumerable<StateRecord> converted = TrialRestore.InBatches(header, SnapshotImport.Convert(records, findings), findings);
        return SnapshotStateTarget.Concatenate(RecordStream.Join(header, converted));
    }
}
