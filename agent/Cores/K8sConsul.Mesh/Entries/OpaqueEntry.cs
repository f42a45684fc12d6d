using K8sConsul.Mesh.ApiEntries;
using K8sConsul.Mesh.Serialization;

namespace K8sConsul.Mesh;

/// <summary>An entry that is stored with all its fields as they came, so that one from a snapshot loses nothing.</summary>
/// <remarks>
/// Most such kinds have no effect, and can only be read and deleted. Those of the API gateway and JWT providers keep this form because
/// earlier releases stored them in it; their users read the fields as a record.
/// </remarks>
public sealed record OpaqueEntry : ConfigEntry, IMeshRecord
{
    private const string StatusKey = "Status";

    internal OpaqueEntry(string kind, InputRecord input)
        : this(kind, input, static rest => rest.Unread())
    {
    }

    private OpaqueEntry(string kind, InputRecord input, Func<InputRecord, Dictionary<string, object?>> readFields)
    {
        Kind = kind;
        Name = input.Field(nameof(Name)).AsString();
        Meta = input.Field(nameof(Meta)).AsMap(static value => value.AsString());
        CreateIndex = input.Field(nameof(CreateIndex)).AsUInt64();
        ModifyIndex = input.Field(nameof(ModifyIndex)).AsUInt64();
        Members = readFields(input);
    }

    public override string Kind { get; }

    private Dictionary<string, object?> Members { get; init; }

    /// <summary>Every release with the mesh can store any fields. See <see cref="ConfigEntryKinds.WrittenSince"/> for their use.</summary>
    public override FormatVersion RequiredVersion() => FormatVersion.ServiceMesh;

    OutputField[] IMeshRecord.Fields() =>
    [
        Field(nameof(Name), Name),
        .. Members.OrderBy(static pair => pair.Key, StringComparer.Ordinal).Select(static pair => Field(pair.Key, pair.Value)),
        Field(nameof(Meta), Meta.Count > 0 ? OutputField.Map(Meta) : null),
        Field(nameof(CreateIndex), CreateIndex),
        Field(nameof(ModifyIndex), ModifyIndex),
    ];

    /// <summary>A user's input must have the fields of <typeparamref name="T"/>, and gets their canonical names.</summary>
    internal static OpaqueEntry Decode<T>(string kind, InputRecord input)
        where T : IMeshRecord<T> => !input.IsStrict ? new(kind, input) : new(kind, input, static rest =>
        {
            // Clients send back what they have read.
            _ = rest.Field(StatusKey);
            return new((IReadOnlyDictionary<string, object?>)MeshTree.Encode(rest.Decode<T>())!, StringComparer.Ordinal);
        });

    /// <summary>Skips unknown fields. If a field has the wrong type, the record is empty, and <see cref="Validate{T}"/> says why.</summary>
    internal T ReadLeniently<T>()
        where T : IMeshRecord<T>, new()
    {
        try
        {
            return MeshTree.Decode<T>(Members);
        }
        catch (MeshFormatException)
        {
            return new T();
        }
    }

    /// <summary>The fields as the record of the entry's kind; null if the kind has none.</summary>
    internal IVersioned? ReadSpec() => ConfigEntryKinds.Of(Kind).ReadSpec?.Invoke(this);

    /// <param name="tree">The tree of a record of the entry's kind.</param>
    internal OpaqueEntry WithFields(object? tree) =>
        this with { Members = new((IReadOnlyDictionary<string, object?>)tree!, StringComparer.Ordinal) };

    internal string? Validate<T>(Func<T, string?> rules)
        where T : IMeshRecord<T>
    {
        try
        {
            var members = Members.Where(static pair => pair.Key != StatusKey).ToDictionary(StringComparer.Ordinal);
            return rules(MeshTree.Decode<T>(members, strict: true));
        }
        catch (MeshFormatException failure)
        {
            return failure.Message;
        }
    }

    internal OpaqueEntry WithConditions(IEnumerable<EntryCondition> conditions)
    {
        var status = new Dictionary<string, object?>(StringComparer.Ordinal) { ["Conditions"] = conditions.ToArray() };
        return this with { Members = new(Members, StringComparer.Ordinal) { [StatusKey] = status } };
    }

    private static OutputField Field(string name, object? value) => new(name, value, Always: false, AsText: false, KeepEmpty: true);
}
