using K8sConsul.State.Radix;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;

namespace K8sConsul.State;

public sealed partial class StateSnapshot
{
    public (ulong Index, PeeringRecord? Peering) Peering(string name, WatchSet? watches = null) => Read(Schema.Peerings, name, watches);

    public (ulong Index, RadixRange<PeeringRecord> Peerings) Peerings(WatchSet? watches = null) => All(Schema.Peerings, watches);
}
