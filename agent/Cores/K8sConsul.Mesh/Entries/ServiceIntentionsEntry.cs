using System.Collections.ObjectModel;

namespace K8sConsul.Mesh;

/// <summary>The intentions of one destination, which is the entry's name.</summary>
[MeshRecord]
[Since(FormatVersion.ServiceMesh)]
public sealed partial record ServiceIntentionsEntry : ConfigEntry
{
    public override string Kind => ConfigEntryKinds.ServiceIntentions;

    [MeshField(Always = true)]
    public IReadOnlyList<IntentionSource> Sources { get; init; } = [];

    /// <summary>Every request that one of the sources is allowed needs such a token, as well as any that its permission requires.</summary>
    [MeshField("JWT")]
    public JwtRequirement? Jwt { get; init; }

    public IEnumerable<Intention> ToIntentions() => Sources.Select(source => Intention.Of(this, source));

    /// <summary>The entry with only some of its sources. A destination can have thousands, so a read selects before it converts.</summary>
    public ServiceIntentionsEntry Only(Func<IntentionSource, bool> isWanted) => this with { Sources = [.. Sources.Where(isWanted)] };

    /// <summary>The entry with the sources that can apply to a caller with this name, in any cluster.</summary>
    public ServiceIntentionsEntry OnlyFor(string caller) => Only(source => source.Name == caller || source.Name == MeshNames.Wildcard);

    /// <summary>The entry as a direct write stores it: its sources can no longer be addressed by ID.</summary>
    public ServiceIntentionsEntry WithoutLegacyIds() => this with
    {
        Sources =
        [
            .. Sources.Select(static source => source with
            {
                LegacyId = string.Empty,
                LegacyMeta = ReadOnlyDictionary<string, string>.Empty,
                LegacyCreateTime = null,
                LegacyUpdateTime = null,
            }),
        ],
    };
}

[MeshRecord]
public sealed partial record IntentionSource
{
    [MeshField(Always = true)]
    public string Name { get; init; } = string.Empty;

    public string Peer { get; init; } = string.Empty;

    /// <summary>Empty, as are the next two, unless the entry was imported. A source in another namespace matches no caller.</summary>
    public string Namespace { get; init; } = string.Empty;

    public string Partition { get; init; } = string.Empty;

    public string SamenessGroup { get; init; } = string.Empty;

    [Values(typeof(IntentionActions))]
    public string Action { get; init; } = string.Empty;

    public IReadOnlyList<IntentionPermission> Permissions { get; init; } = [];

    [MeshField(Always = true)]
    public int Precedence { get; init; }

    /// <summary>Set if the intention was created through the API that addresses intentions by ID.</summary>
    [MeshField("LegacyID")]
    public string LegacyId { get; init; } = string.Empty;

    [MeshField(Always = true)]
    [Values(typeof(IntentionSourceTypes))]
    public string Type { get; init; } = string.Empty;

    public string Description { get; init; } = string.Empty;

    public IReadOnlyDictionary<string, string> LegacyMeta { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    public DateTimeOffset? LegacyCreateTime { get; init; }

    public DateTimeOffset? LegacyUpdateTime { get; init; }
}

[MeshRecord]
public sealed partial record IntentionPermission
{
    [MeshField(Always = true)]
    [Values(typeof(IntentionActions))]
    public string Action { get; init; } = string.Empty;

    [MeshField("HTTP")]
    public HttpMatch? Http { get; init; }

    /// <summary>A request that matches <see cref="Http"/> is denied without such a token. Later permissions do not apply to it.</summary>
    [MeshField("JWT")]
    public JwtRequirement? Jwt { get; init; }

    /// <summary>The kinds of later guards to which this allow is a deliberate exception. It only ends the warnings about that.</summary>
    [Values(typeof(GuardKinds))]
    [Since(FormatVersion.Release24, IsInformational = true)]
    public IReadOnlyList<string> ExemptFrom { get; init; } = [];

    /// <summary>As in <see cref="ProxySettings.ExactGuards"/>, for the requests that this allow takes.</summary>
    [Since(FormatVersion.Release24, IsInformational = true)]
    public bool ExactGuards { get; init; }
}
