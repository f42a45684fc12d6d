using K8sConsul.Mesh;
using K8sConsul.State.Codec;
using K8sConsul.State.Commands;

namespace K8sConsul.State.Records;

/// <summary>A <see cref="RegisterCommand"/> as the API, the log and snapshots have it: with the node's fields at the top level.</summary>
[WireRecord("structs.RegisterRequest", Ignores = "Token")]
public sealed partial record RegisterRequest
{
    public string Datacenter { get; init; } = string.Empty;

    [Field("ID", GoType = "types.NodeID")]
    public string Id { get; init; } = string.Empty;

    public string Node { get; init; } = string.Empty;

    public string Address { get; init; } = string.Empty;

    public StringMap? TaggedAddresses { get; init; }

    public StringMap? NodeMeta { get; init; }

    [Field(OmitEmpty = true)]
    [Since(FormatVersion.Version2Fields)]
    public LocalityRecord? Locality { get; init; }

    [Field(OmitEmpty = true)]
    [Since(FormatVersion.Version2Fields)]
    public string PeerName { get; init; } = string.Empty;

    public bool SkipNodeUpdate { get; init; }

    [Field(OmitEmpty = true)]
    public ServiceRecord? Service { get; init; }

    [Field(InputOnly = true)]
    public CheckRecord? Check { get; init; }

    [Field(GoType = "structs.HealthChecks")]
    public IReadOnlyList<CheckRecord> Checks { get; init; } = [];

    [Field(NoJson = true)]
    public ulong CreateIndex { get; init; }

    [Field(NoJson = true)]
    public ulong ModifyIndex { get; init; }

    public static RegisterRequest Of(RegisterCommand command) => new()
    {
        Datacenter = command.Node.Datacenter,
        Id = command.Node.Id,
        Node = command.Node.Node,
        Address = command.Node.Address,
        TaggedAddresses = command.Node.TaggedAddresses,
        NodeMeta = command.Node.Meta,
        Locality = command.Node.Locality,
        PeerName = command.Node.PeerName,
        CreateIndex = command.Node.CreateIndex,
        ModifyIndex = command.Node.ModifyIndex,
        SkipNodeUpdate = command.SkipNodeUpdate,
        Service = command.Service,
        Checks = command.Checks,
    };

    public RegisterCommand ToCommand() => new()
    {
        Node = new NodeRecord
        {
            Datacenter = Datacenter,
            Id = Id,
            Node = Node,
            Address = Address,
            TaggedAddresses = TaggedAddresses,
            Meta = NodeMeta,
            Locality = Locality,
            PeerName = PeerName,
            CreateIndex = CreateIndex,
            ModifyIndex = ModifyIndex,
        },
        SkipNodeUpdate = SkipNodeUpdate,
        Service = Service is null ? null : CatalogCodec.Complete(Service, Node),
        Checks = [.. (Check is null ? Checks : Checks.Append(Check)).Select(check => CatalogCodec.Complete(check, Node))],
    };
}
