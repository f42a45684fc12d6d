using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Mesh;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>Resolves the references to CA certificates that concern one Gateway.</summary>
internal sealed class AuthorityResolver(GatewayApiInput input)
{
    private const string InvalidReference = "InvalidCACertificateRef";
    private const string ConfigMapKind = "ConfigMap";

    private readonly HashSet<ObjectKey> _configMaps = [];
    private readonly Dictionary<IReadOnlyList<TargetReference>, ResolvedAuthority> _resolved = new(ReferenceEqualityComparer.Instance);

    /// <summary>All that a reference was permitted to name. The operator reads no others.</summary>
    public IEnumerable<ObjectKey> ConfigMaps => _configMaps;

    /// <param name="owner">The Gateway or the policy that has the references.</param>
    public ResolvedAuthority Resolve(GatewayApiObject owner, IReadOnlyList<TargetReference>? references)
    {
        if (references is not [_, ..])
        {
            return new ResolvedAuthority(Authority: null, new Objection(InvalidReference, "caCertificateRefs is empty"), IsPending: false);
        }

        if (!_resolved.TryGetValue(references, out ResolvedAuthority? resolved))
        {
            resolved = Combine(owner, references);
            _resolved[references] = resolved;
        }

        return resolved;
    }

    private ResolvedAuthority Combine(GatewayApiObject owner, IReadOnlyList<TargetReference> references)
    {
        Objection? fault = null;
        bool isPending = false;
        string certificates = "";
        foreach (TargetReference reference in references)
        {
            var key = new ObjectKey(reference.Namespace ?? owner.Namespace(), reference.Name ?? "");
            if (Check(owner, reference, key) is { } refusal)
            {
                fault ??= refusal;
                continue;
            }

            _configMaps.Add(key);
            AuthorityBundle? bundle = input.Authorities.GetValueOrDefault(key);
            isPending |= bundle is null;
            certificates += bundle?.Certificates;
            if ((bundle is null ? "has not been read yet" : bundle.Error) is { } error)
            {
                fault ??= new Objection(InvalidReference, $"the ConfigMap {key} {error}");
            }
        }

        // Many namespaces have copies of one bundle. Under the name of its content, the model has it once.
        GatewayAuthority? authority =
            certificates.Length == 0 ? null : new GatewayAuthority { Name = ContentHash.Of(certificates), Certificates = certificates };
        return new ResolvedAuthority(authority, fault, isPending);
    }

    private Objection? Check(GatewayApiObject owner, TargetReference reference, ObjectKey key)
    {
        if (reference is not { Group: null or "", Kind: ConfigMapKind, Name.Length: > 0 })
        {
            string reason = owner is KubeGateway ? "InvalidCACertificateKind" : "InvalidKind";
            return new Objection(reason, $"the CA {reference.Name} is of the kind {reference.Kind}, and must be a ConfigMap");
        }

        return input.Permits(owner, "", ConfigMapKind, key)
            ? null
            : new Objection("RefNotPermitted", $"no ReferenceGrant in {key.Namespace} lets this {owner.Kind} use the ConfigMap {key.Name}");
    }
}
