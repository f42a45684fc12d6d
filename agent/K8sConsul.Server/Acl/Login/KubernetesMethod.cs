using System.Collections.Frozen;
using System.Text.Json;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Filter;
using K8sConsul.State.Acl;

namespace K8sConsul.Server.Acl.Login;

/// <summary>Kubernetes says which service account a pod's token belongs to (TokenReview).</summary>
internal sealed class KubernetesMethod(string host, IdentityProviderClient client, string serviceAccountToken) : AuthMethod
{
    private const string Prefix = "serviceaccount.";
    private const string Namespace = "namespace";
    private const string Name = "name";
    private const string Uid = "uid";

    private const string UserPrefix = "system:serviceaccount:";

    /// <summary>Give the service account another name in Consul. The first one that is set counts; Consul knows only the second.</summary>
    private static readonly string[] NameAnnotations = ["consul.hashicorp.com/service-account-name", "consul.hashicorp.com/service-name"];

    private static readonly FilterSchema<VerifiedIdentity> Schema = new FilterSchema<VerifiedIdentity>()
        .Text(Prefix + Namespace, static identity => identity.Values[Namespace])
        .Text(Prefix + Name, static identity => identity.Values[Name])
        .Text(Prefix + Uid, static identity => identity.Values[Uid]);

    public override IReadOnlyList<string> Variables => [Prefix + Namespace, Prefix + Name, Prefix + Uid];

    public override IEnumerable<FilterSchema<VerifiedIdentity>> Schemas => [Schema];

    public static KubernetesMethod Read(GoJsonValue config, TimeProvider time)
    {
        string host = string.Empty;
        string authorities = string.Empty;
        string token = string.Empty;
        foreach ((string name, GoJsonValue value) in JsonDecode.Members(config, "Config", "kubeauth.Config"))
        {
            switch (AuthMethodConfigKeys.All.FindKey(name)?.ToLowerInvariant())
            {
                case "host":
                    host = JsonDecode.Text(value, "Config.Host");
                    break;
                case "cacert":
                    authorities = JsonDecode.Text(value, "Config.CACert");
                    break;
                case "serviceaccountjwt":
                    token = JsonDecode.Text(value, "Config.ServiceAccountJWT");
                    break;
                default:
                    throw JsonDecode.Unknown(name);
            }
        }

        host = host.Length == 0 || host.Contains("://", StringComparison.Ordinal) ? host : "https://" + host;
        return host.Length == 0 ? throw Missing("Host")
            : authorities.Length == 0 ? throw Missing("CACert")
            : token.Length == 0 ? throw Missing("ServiceAccountJWT")
            : host.StartsWith("https:", StringComparison.OrdinalIgnoreCase) && !IdentityProviderClient.HasCertificate(authorities)
                ? throw ApiRefusedException.Failed("Invalid Auth Method: error parsing kubernetes ca cert: data does not contain any valid RSA or ECDSA certificates")
            : new KubernetesMethod(host.TrimEnd('/'), new IdentityProviderClient(authorities, time), token);
    }

    public override async Task<VerifiedIdentity> VerifyAsync(string bearerToken, CancellationToken cancellationToken)
    {
        string review = $$$"""{"apiVersion":"authentication.k8s.io/v1","kind":"TokenReview","spec":{"token":"{{{JsonEncodedText.Encode(bearerToken)}}}"}}""";
        GoJsonValue status = Member(await AskAsync("/apis/authentication.k8s.io/v1/tokenreviews", review, cancellationToken).ConfigureAwait(false), "status");
        GoJsonValue user = Member(status, "user");
        string[] account = Member(user, "username").Text.Split(':');
        if (!Member(status, "authenticated").Bool || account.Length != 4 || !Member(user, "username").Text.StartsWith(UserPrefix, StringComparison.Ordinal))
        {
            throw AclDenial.Deny("lookup failed: service account jwt not valid");
        }

        GoJsonValue known = await AskAsync(
            $"/api/v1/namespaces/{Uri.EscapeDataString(account[2])}/serviceaccounts/{Uri.EscapeDataString(account[3])}", body: null, cancellationToken).ConfigureAwait(false);
        GoJsonValue annotations = known["metadata"]["annotations"];
        string? renamed = NameAnnotations.Select(key => annotations[key].Text).FirstOrDefault(static name => name.Length > 0);
        return new VerifiedIdentity(
            new Dictionary<string, string>(StringComparer.Ordinal)
            {
                [Namespace] = account[2],
                [Name] = renamed ?? account[3],
                [Uid] = Member(user, "uid").Text,
            },
            FrozenDictionary<string, IReadOnlyList<string>>.Empty)
        {
            Subject = Member(user, "username").Text,
        };
    }

    private Task<GoJsonValue> AskAsync(string path, string? body, CancellationToken cancellationToken) =>
        client.AskAsync(host + path, serviceAccountToken, body, cancellationToken);

    private static GoJsonValue Member(GoJsonValue value, string name) =>
        value.Members.FirstOrDefault(member => string.Equals(member.Key, name, StringComparison.Ordinal)).Value ?? GoJsonValue.Null;

    private static ApiRefusedException Missing(string field) => ApiRefusedException.Failed($"Invalid Auth Method: Config.{field} is required");
}
