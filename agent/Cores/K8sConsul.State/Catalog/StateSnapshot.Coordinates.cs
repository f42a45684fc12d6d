using K8sConsul.State.Radix;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;

namespace K8sConsul.State;

public sealed partial class StateSnapshot
{
    public (ulong Index, RadixRange<CoordinateRecord> Coordinates) CoordinateList(WatchSet? watches = null) =>
        (IndexOf(Schema.Coordinates, watches), _tables.All(Schema.Coordinates));

    public (ulong Index, RadixRange<CoordinateRecord> Coordinates) CoordinatesOfNode(string node, WatchSet? watches = null) =>
        (IndexOf(Schema.Coordinates), _tables.Prefix(Schema.Coordinates, TableKey.Under(node), watches));

    public bool HasCoordinate(string node, string segment) => _tables.Get(Schema.Coordinates, new(node, segment)) is not null;
}
