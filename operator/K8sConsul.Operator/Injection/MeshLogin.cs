using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using K8sConsul.Contracts.Model;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Injection;

/// <summary>The auth method and the binding rules with which the servers enforce <see cref="MeshIdentities"/>. Pure.</summary>
/// <remarks>
/// The type is jwt. The type kubernetes would need a reviewer token that never expires, and lets an annotation rename an account.
/// </remarks>
internal static class MeshLogin
{
    public const string MethodName = "k8s-mesh";

    /// <summary>Marks what the operator may change and delete.</summary>
    public const string Description = "service mesh, managed by consul-operator";

    /// <summary>
    /// Bounds the age of a JWT, whose lifetime the pod's author chooses. An hour is the default lifetime of a projected token. Servers of
    /// release 2.0 do not know this key.
    /// </summary>
    public const string MaxAgeKey = "MaxJWTAge";

    private const string BoundToPod = "value.pod != \"\" and ";

    public static string AudienceOf(MeshIdentities identities) => "k8sconsul.io/" + identities.Cluster;

    public static AclAuthMethod Method(MeshIdentities identities, JsonNode keySet) =>
        ServiceAccountMethod(MethodName, Description, AudienceOf(identities), keySet);

    /// <param name="keySet">The JWKS with which Kubernetes signs service account tokens.</param>
    public static AclAuthMethod ServiceAccountMethod(string name, string description, string audience, JsonNode keySet) => new()
    {
        Name = name,
        Type = "jwt",
        Description = description,
        MaxTokenTTL = "1h0m0s",
        Config = new JsonObject
        {
            ["BoundAudiences"] = new JsonArray(audience),
            [MaxAgeKey] = "1h",
            ["JWTValidationPubKeys"] =
                new JsonArray([.. keySet["keys"]!.AsArray().Select(key => PemOf(key!))
                    .Order(StringComparer.Ordinal).Select(it => (JsonNode)it)]),
            ["ClaimMappings"] = new JsonObject
            {
                ["/kubernetes.io/namespace"] = "namespace",
                ["/kubernetes.io/serviceaccount/name"] = "account",
                ["/kubernetes.io/pod/uid"] = "pod",
            },
        },
    };

    /// <remarks>All names are DNS names, so none needs escaping.</remarks>
    public static IEnumerable<AclBindingRule> Rules(MeshIdentities identities)
    {
        string eligible = $"value.namespace not matches {AnyOf(MeshSpec.SystemNamespaces)}"
            + (identities.Namespaces is { } listed ? $" and value.namespace matches {AnyOf(listed)}" : "")
            + " and value.account matches \"^[a-z0-9]+(-[a-z0-9]+)*$\""
            + $" and value.account not matches {AnyOf([MeshIdentities.DefaultAccount, MeshIdentities.ServersService])}"
            + $" and value.account not matches \"{MeshIdentities.ProxySuffix}$\"";
        yield return Rule(
            "${value.account}",
            $"{eligible} and value.namespace == \"{identities.DefaultNamespace}\""
            + $" and value.account not matches {AnyOf(identities.Grants.Select(grant => grant.Service))}");
        yield return Rule(
            "${value.account}" + MeshIdentities.Separator + "${value.namespace}",
            $"{eligible} and value.namespace != \"{identities.DefaultNamespace}\""
            + $" and value.namespace not matches \"(^|-){MeshIdentities.ProxySuffix[1..]}$\"");

        // A gateway gets a policy of its own instead of a service identity.
        IEnumerable<IdentityGrant> ofServices = identities.Grants.Where(grant => identities.GatewayKindOf(grant) is null);
        foreach (IdentityGrant grant in ofServices.Where(grant => identities.Covers(grant.Namespace)))
        {
            yield return Rule(grant.Service, AccountIs(grant.Namespace, grant.Account));
        }
    }

    /// <summary>Selects the pods of one service account.</summary>
    public static string SelectorOf(string inNamespace, string account) => BoundToPod + AccountIs(inNamespace, account);

    private static string AccountIs(string inNamespace, string account) =>
        $"value.namespace == \"{inNamespace}\" and value.account == \"{account}\"";

    private static string AnyOf(IEnumerable<string> names) => $"\"^({string.Join('|', names)})$\"";

    private static AclBindingRule Rule(string service, string selector) => new()
    {
        AuthMethod = MethodName,
        Description = Description,
        BindType = "service",
        BindName = service,
        Selector = BoundToPod + selector,
    };

    /// <summary>RFC 7518, section 6.</summary>
    private static string PemOf(JsonNode jwk)
    {
        byte[] Bytes(string name) => Base64Url.DecodeFromChars((string?)jwk[name]);
        ECDsa Elliptic(ECCurve curve) => ECDsa.Create(new ECParameters { Curve = curve, Q = new() { X = Bytes("x"), Y = Bytes("y") } });
        using AsymmetricAlgorithm key = (string?)(jwk["crv"] ?? jwk["kty"]) switch
        {
            "RSA" => RSA.Create(new RSAParameters { Modulus = Bytes("n"), Exponent = Bytes("e") }),
            "P-256" => Elliptic(ECCurve.NamedCurves.nistP256),
            "P-384" => Elliptic(ECCurve.NamedCurves.nistP384),
            "P-521" => Elliptic(ECCurve.NamedCurves.nistP521),
            var other => throw new ReconcileException("UnsupportedKey", $"service account keys must be RSA or ECDSA, not {other}"),
        };
        return key.ExportSubjectPublicKeyInfoPem();
    }
}
