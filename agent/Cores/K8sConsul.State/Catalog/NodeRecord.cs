using K8sConsul.Mesh;

namespace K8sConsul.State.Records;

/// <summary>Where a node or service runs.</summary>
[WireRecord("structs.Locality")]
public sealed partial record LocalityRecord
{
    [Field(OmitEmpty = true)]
    public string Region { get; init; } = string.Empty;

    [Field(OmitEmpty = true)]
    public string Zone { get; init; } = string.Empty;
}

/// <summary>A node of the catalog. Names compare without case; the spelling given is kept.</summary>
[WireRecord("api.Node")]
public sealed partial record NodeRecord
{
    /// <summary>UUID, or empty for a node that was registered from outside without one.</summary>
    [Field("ID")]
    public string Id { get; init; } = string.Empty;

    public required string Node { get; init; }

    public string Address { get; init; } = string.Empty;

    public string Datacenter { get; init; } = string.Empty;

    /// <summary>Kept as registered. It does not hide the record from reads without <c>?peer</c>.</summary>
    [Field(OmitEmpty = true)]
    [Since(FormatVersion.Version2Fields)]
    public string PeerName { get; init; } = string.Empty;

    public StringMap? TaggedAddresses { get; init; }

    public StringMap? Meta { get; init; }

    [Field(OmitEmpty = true)]
    [Since(FormatVersion.Version2Fields)]
    public LocalityRecord? Locality { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }
}
