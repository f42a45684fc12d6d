using System.Text.Json;
using System.Text.Json.Serialization;

namespace K8sConsul.Entities.Injection;

/// <summary>A service name that is reserved for a service account.</summary>
public sealed record IdentityGrant(string Service, string Namespace, string Account);

/// <summary>Which service account may be which service. The webhook, the registrator and the binding rules all follow it. Pure.</summary>
/// <param name="Cluster">NAMESPACE/NAME of the ConsulCluster.</param>
/// <param name="Namespaces">Those in the mesh; null for all.</param>
/// <param name="HasAcls">Without ACLs nothing verifies an account, so a pod may take any name of its namespace.</param>
public sealed record MeshIdentities(
    string Cluster, string DefaultNamespace, IReadOnlyList<IdentityGrant> Grants, bool HasAcls, IReadOnlyList<string>? Namespaces = null)
{
    /// <summary>Between account and namespace. No account in the mesh contains it, so no two accounts get the same name.</summary>
    public const string Separator = "--";

    /// <summary>A service's token can also write the name with this suffix, so no identity ends with it.</summary>
    public const string ProxySuffix = "-sidecar-proxy";

    /// <summary>Unrelated pods share this account.</summary>
    public const string DefaultAccount = "default";

    public const string ServersService = "consul";

    private const int NameLengthMax = 63;

    public static MeshIdentities Of(ConsulCluster cluster)
    {
        MeshSpec mesh = cluster.Spec.Mesh ?? new MeshSpec();
        IEnumerable<IdentityGrant> grants = (mesh.Identities ?? []).SelectMany(
            identity => identity.Services,
            (identity, name) => new IdentityGrant(name, identity.Namespace, identity.ServiceAccount ?? name));
        var identities = new MeshIdentities(
            $"{cluster.Metadata.NamespaceProperty}/{cluster.Metadata.Name}",
            mesh.DefaultNamespace,
            [.. grants.Where(grant => IsPlainName(grant.Service)).Distinct()],
            cluster.Spec.Acl.Enabled || cluster.Status?.AccessControl == true,
            mesh.Namespaces?.Where(IsDnsLabel).ToArray());

        // Of two claims to a name, the first one counts.
        IEnumerable<IdentityGrant> ofGateways = (cluster.Spec.Gateways?.All() ?? [])
            .Where(gateway => IsPlainName(gateway.Name) && !identities.GrantsOf(gateway.Name).Any())
            .DistinctBy(gateway => gateway.Name, StringComparer.Ordinal)
            .Select(gateway => identities.GatewayGrant(gateway.Kind(), gateway.Name));
        return identities with { Grants = [.. identities.Grants, .. ofGateways] };
    }

    /// <exception cref="JsonException">The text is not a result of <see cref="ToJson"/>.</exception>
    public static MeshIdentities Parse(string json) =>
        JsonSerializer.Deserialize(json, IdentitiesJson.Default.MeshIdentities) is { } parsed && parsed.Grants.All(it => it is not null)
            ? parsed
            : throw new JsonException("unexpected null");

    public static bool IsDnsLabel(string name) =>
        name.Length is > 0 and <= NameLengthMax && name[0] != '-' && name[^1] != '-'
        && name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-');

    /// <summary>Whether this is a valid service name without a namespace.</summary>
    public static bool IsPlainName(string name) =>
        IsDnsLabel(name) && name != ServersService
        && !name.Contains(Separator, StringComparison.Ordinal) && !name.EndsWith(ProxySuffix, StringComparison.Ordinal);

    public string ToJson() => JsonSerializer.Serialize(this, IdentitiesJson.Default.MeshIdentities);

    public bool Covers(string inNamespace) => MeshSpec.Covers(Namespaces, inNamespace);

    /// <summary>Reserves the name of one of the cluster's own gateways. They run in its namespace, even if the mesh does not cover it.</summary>
    /// <remarks>
    /// The account's name contains the kind, so that registrators of 2.0 can read the grant. Because of its dots, the account gets no
    /// identity by its name.
    /// </remarks>
    public IdentityGrant GatewayGrant(string kind, string service)
    {
        string[] cluster = Cluster.Split('/');
        return new IdentityGrant(service, cluster[0], $"{service}.{kind}.{cluster[^1]}");
    }

    /// <returns>Null unless this is the grant of one of the cluster's own gateways.</returns>
    public string? GatewayKindOf(IdentityGrant claim) =>
        GatewayKinds.All.FirstOrDefault(kind => claim == GatewayGrant(kind, claim.Service) && Grants.Contains(claim));

    public bool HasGateway(string kind, string service) => Grants.Contains(GatewayGrant(kind, service));

    public string WhyReserved(string kind) => $"a pod cannot make itself a {kind}: declare it in spec.gateways of the ConsulCluster {Cluster}";

    /// <summary>The namespace that a name belongs to; that of the first grant if it has several. Empty for none.</summary>
    public string NamespaceOf(string service) =>
        GrantsOf(service).FirstOrDefault()?.Namespace ?? (service.Split(Separator, 2) is [_, var suffix] ? suffix : DefaultNamespace);

    /// <summary>Ignores case, as the catalog does.</summary>
    public IEnumerable<IdentityGrant> GrantsOf(string service) =>
        Grants.Where(grant => grant.Service.Equals(service, StringComparison.OrdinalIgnoreCase));

    /// <summary>The service of a pod that names none.</summary>
    public string NameOf(string inNamespace, string account) =>
        Grants.FirstOrDefault(grant => grant.Namespace == inNamespace && grant.Account == account)?.Service
            ?? Qualify(inNamespace, account);

    /// <returns>The cause and the remedy, or null if the account may be this service.</returns>
    public string? WhyDenied(string inNamespace, string account, string service)
    {
        var claim = new IdentityGrant(service, inNamespace, account);
        if (!Covers(inNamespace) && GatewayKindOf(claim) is null)
        {
            return $"the namespace {inNamespace} is not in the mesh of the ConsulCluster {Cluster}";
        }

        if (Grants.Contains(claim))
        {
            return null;
        }

        string plain = service.Split(Separator, 2)[0];
        string? cause =
            GrantsOf(service).Any() ? "the name is reserved for another account"
            : HasAcls && account == DefaultAccount ? "with ACLs, a pod needs a service account of its own"
            : !IsPlainName(plain) || service.EndsWith(ProxySuffix, StringComparison.Ordinal) ? "that is not a valid name in the mesh"
            : HasAcls && plain != account ? "a service is named after its account"
            : service != Qualify(inNamespace, plain) ? $"in this namespace the name is {Qualify(inNamespace, plain)}"
            : null;
        return cause is null
            ? null
            : $"the service account {inNamespace}/{account} cannot be the service \"{service}\": {cause}. "
                + $"Change the pod, or grant a name in spec.mesh.identities of the ConsulCluster {Cluster}";
    }

    private string Qualify(string inNamespace, string name) => inNamespace == DefaultNamespace ? name : name + Separator + inNamespace;
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(MeshIdentities))]
internal sealed partial class IdentitiesJson : JsonSerializerContext;
