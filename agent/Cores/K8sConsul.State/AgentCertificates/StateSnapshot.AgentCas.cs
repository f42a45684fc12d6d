using K8sConsul.State.Radix;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;

namespace K8sConsul.State;

public sealed partial class StateSnapshot
{
    /// <summary>The highest serial number of a leaf.</summary>
    public ulong CaSerial => IndexOf(CaTables.SerialIndex);

    public (ulong Index, RadixRange<AgentCaRecord> Authorities) AgentCas(WatchSet? watches = null) => All(Schema.AgentCas, watches);

    /// <summary>Changes whenever <see cref="Ca"/> does.</summary>
    public ulong CaIndex(WatchSet? watches = null) => Math.Max(IndexOf(Schema.AgentCas, watches), IndexOf(Schema.Ca.Roots, watches));

    /// <summary>Roots and keys are in the order of their creation.</summary>
    public CaRecords Ca() => new(
        CaConfiguration,
        [.. _tables.All(Schema.Ca.Roots).OrderBy(static root => root.CreateIndex)],
        [.. _tables.All(Schema.AgentCas).OrderBy(static key => key.CreateIndex)]);

    /// <summary>The SPIFFE trust domain of the mesh; empty until the mesh is first used.</summary>
    public (ulong Index, string Name) TrustDomain(WatchSet? watches = null) =>
        (CaIndex(watches), CaConfiguration is { } config ? config.ClusterId + ".consul" : string.Empty);

    /// <summary>Some releases of Consul store an empty record where there is none.</summary>
    private CaConfigurationRecord? CaConfiguration =>
        _tables.Get(Schema.Ca.Configuration, TableKey.Single) is { Provider.Length: > 0 } config ? config : null;
}
