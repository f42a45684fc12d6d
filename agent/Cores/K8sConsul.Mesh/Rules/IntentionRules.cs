using K8sConsul.Go;
using static K8sConsul.Mesh.Rules.CommonRules;

namespace K8sConsul.Mesh.Rules;

internal static class IntentionRules
{
    /// <summary>A request's token is tried with each provider that the caller's intention names.</summary>
    private const int JwtProvidersMax = 16;

    public static ServiceIntentionsEntry Normalize(ServiceIntentionsEntry entry) => entry with
    {
        Sources = [.. entry.Sources.Select(source => Normalize(source, entry.Name)).OrderByDescending(static source => source.Precedence)],
        Jwt = entry.Jwt?.Normalize(),
    };

    public static string? Validate(ServiceIntentionsEntry entry) =>
        ServiceName("Name", entry.Name)
        ?? entry.Jwt?.Validate()
        ?? When(JwtReferences.Of(entry).Count() > JwtProvidersMax, $"an entry can name at most {JwtProvidersMax} JWT providers")
        ?? When(entry.Sources.Count == 0, "At least one source is required")
        ?? HttpRules.RegexCount(entry.Sources.SelectMany(static source => source.Permissions).Select(static permission => permission.Http))
        ?? Each(entry.Sources, (source, i) => Within($"Sources[{i}].", Source(source, entry.Name)))
        ?? Unique(
            entry.Sources.Select(static source => (source.Name, source.Peer)),
            static source => $"Sources defines {GoText.Quote(source.Name)} more than once");

    /// <summary>The intentions API lists all errors, with its own field names.</summary>
    public static string? Validate(Intention intention)
    {
        string?[] results =
        [
            ServiceName("SourceName", intention.SourceName),
            ServiceName("DestinationName", intention.DestinationName),
            Tenancy("SourceNS", intention.SourceNs),
            Tenancy("DestinationNS", intention.DestinationNs),
            Tenancy("SourcePartition", intention.SourcePartition),
            Tenancy("DestinationPartition", intention.DestinationPartition),
            Length("Description", intention.Description, MetaValueBytesMax),
            Meta("Meta", intention.Meta),
            intention.Permissions.Count == 0 ? Action(intention.Action) : null,
            When(intention.SourceType.Length > 0 && !IntentionSourceTypes.All.Contains(intention.SourceType),
                "SourceType must be set to 'consul'"),
            When(intention.Jwt is { Providers.Count: > 0 }, "JWT can only be set in the service-intentions entry, or in a permission"),
        ];
        string[] errors = [.. results.OfType<string>()];
        return errors.Length == 0 ? null : GoMultiError.Text(errors);
    }

    /// <summary>A plain source that is already normal is returned as it is, so that it keeps its <see cref="Intention.Hash"/>.</summary>
    public static IntentionSource Normalize(IntentionSource source, string destination)
    {
        IntentionSource normal = source with
        {
            Type = source.Type.Or(IntentionSourceTypes.Consul),
            Namespace = source.Namespace == MeshNames.Default ? string.Empty : source.Namespace,
            Partition = source.Partition == MeshNames.Default ? string.Empty : source.Partition,
            Precedence = Intention.PrecedenceOf(source.Name, destination),
            Permissions = source.Permissions.Count == 0 ? source.Permissions : [.. source.Permissions.Select(NormalizePermission)],
        };
        return normal == source ? source : normal;
    }

    private static IntentionPermission NormalizePermission(IntentionPermission permission) =>
        permission with { Http = HttpRules.Normalize(permission.Http), Jwt = permission.Jwt?.Normalize() };

    private static string? Source(IntentionSource source, string destination) =>
        ServiceName("Name", source.Name)
        ?? When(source.Peer.Contains('*', StringComparison.Ordinal), "Peer: cannot use wildcard '*' in peer")
        ?? Name("Peer", source.Peer)
        ?? Tenancy("Namespace", source.Namespace)
        ?? Tenancy("Partition", source.Partition)
        ?? When(source.SamenessGroup.Length > 0, "SamenessGroup is a Consul Enterprise feature")
        ?? Length("Description", source.Description, MetaValueBytesMax)
        ?? When(source is { LegacyId: "", LegacyMeta.Count: > 0 }, "LegacyMeta must be omitted")
        ?? Meta("LegacyMeta", source.LegacyMeta)
        ?? When(!IntentionSourceTypes.All.Contains(source.Type), "Type must be set to 'consul'")
        ?? (source.Permissions.Count == 0 ? Action(source.Action) : Permissions(source, destination));

    private static string? Permissions(IntentionSource source, string destination) =>
        When(source.Action.Length > 0, "Action must be omitted if Permissions are specified")
        ?? When(destination == MeshNames.Wildcard, "Permissions cannot be specified on intentions with wildcarded destinations")
        ?? Each(source.Permissions, static (permission, i) => Within($"Permissions[{i}].", Permission(permission)));

    private static string? Permission(IntentionPermission permission) =>
        Action(permission.Action)
        ?? When(
            permission is { Action: Intention.Deny, Jwt.Providers.Count: > 0 },
            "JWT cannot be part of a deny, because a caller could evade it by sending no token")
        ?? permission.Jwt?.Validate()
        ?? When(
            permission is { Action: Intention.Deny } and ({ ExemptFrom.Count: > 0 } or { ExactGuards: true }),
            "ExemptFrom and ExactGuards cannot be part of a deny")
        ?? HttpRules.Exemptions(permission.ExemptFrom, GuardKinds.Deny, GuardKinds.Jwt)
        ?? Within("HTTP ", Http(permission.Http));

    private static string? Http(HttpMatch? match) => match switch
    {
        null => "is required",
        { CaseInsensitive: true } or { QueryParam.Count: > 0 } => "cannot have CaseInsensitive or QueryParam: only routes can",
        { PathExact: "", PathPrefix: "", PathRegex: "", Header.Count: 0, Methods.Count: 0 } => "should not be empty",
        _ => HttpRules.Match(match),
    };

    private static string? ServiceName(string field, string name) =>
        When(name.Length == 0, $"{field} must be set")
        ?? When(
            name.Length > 1 && name.Contains('*', StringComparison.Ordinal),
            $"{field}: wildcard character '*' cannot be used with partial values")
        ?? Name(field, name);

    private static string? Tenancy(string field, string value) =>
        When(!MeshNames.IsDefaultTenant(value), $"{field}: namespaces and partitions are a Consul Enterprise feature");

    private static string? Action(string action) =>
        When(!IntentionActions.All.Contains(action), "Action must be set to 'allow' or 'deny'");
}
