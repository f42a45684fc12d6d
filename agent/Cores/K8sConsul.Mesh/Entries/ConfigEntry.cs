using System.Collections.ObjectModel;
using K8sConsul.Mesh.Rules;
using K8sConsul.Mesh.Serialization;

namespace K8sConsul.Mesh;

/// <summary>A unit of central configuration, identified by kind and name. A write normalizes it, then validates it.</summary>
public abstract record ConfigEntry : IVersioned
{
    public abstract string Kind { get; }

    [MeshField(Always = true)]
    public string Name { get; init; } = string.Empty;

    public IReadOnlyDictionary<string, string> Meta { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    [MeshField(Always = true)]
    public ulong CreateIndex { get; init; }

    [MeshField(Always = true)]
    public ulong ModifyIndex { get; init; }

    public abstract FormatVersion RequiredVersion();

    /// <summary>Fills in defaults and computed fields. Idempotent.</summary>
    public ConfigEntry Normalize() => ConfigEntryKinds.Of(Kind).Normalize(this);

    /// <summary>The first reason to refuse this normalized entry, or null. See also <see cref="ConfigEntryGraph"/>.</summary>
    public string? Validate() => CommonRules.Entry(this) ?? ConfigEntryKinds.Of(Kind).Validate(this.WithoutTenancy());

    /// <summary>Compares all fields except the indexes. Record equality would compare lists by reference.</summary>
    public bool HasSameContent(ConfigEntry? other) =>
        other is not null
        && !HasListOfOtherLength(other)
        && MeshJson.Serialize(this).AsSpan().SequenceEqual(
            MeshJson.Serialize(other with { CreateIndex = CreateIndex, ModifyIndex = ModifyIndex }));

    /// <summary>The other services of this cluster to which a router, splitter or resolver sends traffic.</summary>
    public virtual IEnumerable<string> RelatedServices() => [];

    /// <summary>A token needs all of these to read the entry.</summary>
    public IReadOnlyList<AclRight> ReadRights() => ConfigEntryKinds.Of(Kind).Read is { } scope ? [new(scope, Name, Write: false)] : [];

    /// <summary>A token needs all of these to write the entry.</summary>
    public IReadOnlyList<AclRight> WriteRights() =>
    [
        new(ConfigEntryKinds.Of(Kind).Write, Name, Write: true),
        .. RelatedServices().Select(static service => new AclRight(AclScope.Service, service, Write: false)),
    ];

    private protected IEnumerable<string> OtherServices(IEnumerable<string?> names) =>
        names.OfType<string>().Where(name => name.Length > 0 && name != Name).Distinct(StringComparer.Ordinal);

    /// <summary>Most changes of a long entry add or remove an item, which shows without encoding both entries.</summary>
    private bool HasListOfOtherLength(ConfigEntry other) =>
        this is IMeshRecord own && other is IMeshRecord others && own.Fields().Zip(others.Fields(), DifferInLength).Contains(value: true);

    private static bool DifferInLength(OutputField left, OutputField right) =>
        left.Name == right.Name
        && (left.Value, right.Value) is (IReadOnlyList<object?> first, IReadOnlyList<object?> second)
        && first.Count != second.Count;
}
