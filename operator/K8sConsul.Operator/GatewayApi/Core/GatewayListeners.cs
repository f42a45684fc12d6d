using K8sConsul.Controllers.Api;
using K8sConsul.Entities.GatewayApi;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>Merges the listeners of a Gateway and of its ListenerSets. A ListenerSet never invalidates a listener before it.</summary>
internal sealed class GatewayListeners
{
    public const int CountMax = 512;

    /// <summary>All certificates and keys go into one Secret, which holds 1 MiB. The rest is for the certificate for backends.</summary>
    public const int CertificateBytesMax = 850_000;

    private static readonly Objection _tooMany = new(
        "TooManyListeners", $"a Gateway has at most {CountMax} listeners, with together {CertificateBytesMax} bytes of certificates");

    private readonly GatewayApiInput _input;
    private readonly AuthorityResolver _authorities;
    private readonly GatewayPolicies _policies;
    private readonly List<ListenerPlan> _plans = [];

    /// <summary>The listeners whose port and host name later sources cannot have.</summary>
    private readonly List<ListenerSpec> _claims = [];

    /// <summary>The sizes of the certificates so far.</summary>
    private readonly Dictionary<ObjectKey, int> _certificates = [];

    private GatewayListeners(GatewayApiInput input, AuthorityResolver authorities, GatewayPolicies policies)
    {
        _input = input;
        _policies = policies;
        _authorities = authorities;
    }

    public static IReadOnlyList<ListenerPlan> Plan(
        KubeGateway gateway, GatewayApiInput input, AuthorityResolver authorities, GatewayPolicies policies)
    {
        var listeners = new GatewayListeners(input, authorities, policies);
        foreach (ListenerSource source in ListenerSource.AllOf(gateway, input))
        {
            listeners.Add(source);
        }

        return listeners._plans;
    }

    public static IEnumerable<SecretReference> CertificatesOf(KubeGateway gateway, GatewayApiInput input) =>
        ListenerSource.AllOf(gateway, input)
            .SelectMany(source => source.Listeners.Select(source.CertificatesOf))
            .Take(CountMax)
            .SelectMany(references => references);

    private void Add(ListenerSource source)
    {
        Objection?[] obstacles = [.. source.Listeners.Select((listener, index) => CheckAlone(listener, position: _plans.Count + index))];
        ListenerSpec[] siblings = [.. source.Listeners.Where((_, index) => obstacles[index] is null)];
        foreach ((ListenerSpec listener, Objection? obstacle) in source.Listeners.Zip(obstacles))
        {
            Objection? refusal = obstacle ?? ListenerPorts.CheckAgainstSiblings(listener, siblings);
            ListenerGuards guards = _policies.Of(source, listener);
            var plan = new ListenerPlan(source, listener, refusal, guards, _input, _authorities);
            bool hasRoom = TryReserve(source, plan.Certificates);
            _plans.Add(hasRoom ? plan : new ListenerPlan(source, listener, _tooMany, guards, _input, _authorities));
        }

        _claims.AddRange(siblings);
    }

    /// <summary>Checks what does not depend on the other listeners of its source.</summary>
    private Objection? CheckAlone(ListenerSpec listener, int position)
    {
        if (!listener.HasKnownProtocol())
        {
            return new Objection("UnsupportedProtocol", $"the protocol {listener.Protocol} is not supported: use HTTP, HTTPS, TLS or TCP");
        }

        return position >= CountMax ? _tooMany : ListenerPorts.CheckAgainstEarlier(listener, _claims);
    }

    /// <summary>The Gateway's own listeners always get room. If they exceed it, the Gateway reports that its Secret is refused.</summary>
    private bool TryReserve(ListenerSource source, IReadOnlyList<ObjectKey> certificates)
    {
        Dictionary<ObjectKey, int> added = certificates.Except(_certificates.Keys)
            .ToDictionary(key => key, key => _input.SecretOf(source.Gateway, key)!.Bytes);
        if (source.Owner is ListenerSet && added.Count > 0 && _certificates.Values.Sum() + added.Values.Sum() > CertificateBytesMax)
        {
            return false;
        }

        foreach ((ObjectKey key, int bytes) in added)
        {
            _certificates[key] = bytes;
        }

        return true;
    }
}
