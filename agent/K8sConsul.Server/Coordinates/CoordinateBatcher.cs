using K8sConsul.Api.Memory;
using K8sConsul.Server.Consensus;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Coordinates;

/// <summary>
/// Keeps the newest coordinate of each node, and stores the coordinates in a few batches every period. Coordinates that do not fit into the
/// batches of a period, or into the memory, are dropped; the node sends another with its next update.
/// </summary>
public sealed class CoordinateBatcher(ICommandLog log, StateStore store, DataGauge data, TimeSpan period, TimeProvider time)
    : ICoordinateSink
{
    /// <summary>A record without its names.</summary>
    private const int RecordBytes = 512;

    private const int BatchSize = 128;
    private const int BatchesMax = 5;

    /// <summary>A full batch with names of this length still fits into a log entry.</summary>
    private const int BatchedNameLengthMax = 16 * 1024;

    private readonly Lock _gate = new();
    private Dictionary<(string Node, string Segment), CoordinateRecord> _latest = [];

    public void Update(CoordinateRecord coordinate)
    {
        if (!TryAdmit(coordinate))
        {
            return;
        }

        lock (_gate)
        {
            (string, string) key = (coordinate.Node, coordinate.Segment);
            if (_latest.Count < BatchSize * BatchesMax || _latest.ContainsKey(key))
            {
                _latest[key] = coordinate;
            }
        }
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        // Discard coordinates that were queued before this server became the leader; they are out of date.
        _ = Take();
        while (true)
        {
            await Task.Delay(period, time, cancellationToken).ConfigureAwait(false);
            foreach (CoordinateRecord[] batch in InBatches(Take()))
            {
                await log.ApplyAsync(new CoordinateCommand(batch)).ConfigureAwait(false);
            }
        }
    }

    /// <summary>A coordinate with very long names goes alone, so that it cannot make a batch too large for the log.</summary>
    private static IEnumerable<CoordinateRecord[]> InBatches(IEnumerable<CoordinateRecord> coordinates) => coordinates
        .GroupBy(static coordinate => coordinate.Node.Length + coordinate.Segment.Length <= BatchedNameLengthMax)
        .SelectMany(static group => group.Chunk(group.Key ? BatchSize : 1));

    /// <summary>The batches are the leader's own writes, which the log never refuses. But callers choose any number of segments.</summary>
    private bool TryAdmit(CoordinateRecord coordinate) =>
        data.TryGrow(RecordBytes + ((long)sizeof(char) * (coordinate.Node.Length + coordinate.Segment.Length)))
        || store.Current.HasCoordinate(coordinate.Node, coordinate.Segment);

    private IEnumerable<CoordinateRecord> Take()
    {
        lock (_gate)
        {
            Dictionary<(string, string), CoordinateRecord> taken = _latest;
            _latest = [];
            return taken.Values.OrderBy(c => c.Node, StringComparer.Ordinal).ThenBy(c => c.Segment, StringComparer.Ordinal);
        }
    }
}
