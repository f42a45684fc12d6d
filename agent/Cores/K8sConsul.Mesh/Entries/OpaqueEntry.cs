using K8sConsul.Mesh.Serialization;

namespace K8sConsul.Mesh;

/// <summary>An entry of a kind that has no effect here. It is kept from snapshots and can be read and deleted, but not written.</summary>
public sealed record OpaqueEntry : ConfigEntry, IMeshRecord
{
    private readonly Dictionary<string, object?> _fields;

    internal OpaqueEntry(string kind, InputRecord input)
    {
        Kind = kind;
        Name = input.Field(nameof(Name)).AsString();
        Meta = input.Field(nameof(Meta)).AsMap(static value => value.AsString());
        CreateIndex = input.Field(nameof(CreateIndex)).AsUInt64();
        ModifyIndex = input.Field(nameof(ModifyIndex)).AsUInt64();
        _fields = input.Unread();
    }

    public override string Kind { get; }

    public override FormatVersion RequiredVersion() => FormatVersion.ServiceMesh;

    OutputField[] IMeshRecord.Fields() =>
    [
        Field(nameof(Name), Name),
        .. _fields.OrderBy(static pair => pair.Key, StringComparer.Ordinal).Select(static pair => Field(pair.Key, pair.Value)),
        Field(nameof(Meta), Meta.Count > 0 ? OutputField.Map(Meta) : null),
        Field(nameof(CreateIndex), CreateIndex),
        Field(nameof(ModifyIndex), ModifyIndex),
    ];

    private static OutputField Field(string name, object? value) => new(name, value, Always: false, AsText: false, KeepEmpty: true);
}
