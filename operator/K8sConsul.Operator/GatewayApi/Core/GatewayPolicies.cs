using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Mesh;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>Finds the GatewayPolicies of each listener of one Gateway.</summary>
internal sealed class GatewayPolicies(KubeGateway gateway, GatewayApiInput input, ExtensionResolver extensions, BackendResolver backends)
{
    private readonly GatewayPolicyResource[] _policies =
    [
        .. input.Policies.Where(one => one.Key.Namespace == gateway.Namespace())
            .OrderBy(one => one.Key)
            .Select(one => new GatewayPolicyResource(one.Value))
            .Where(policy => policy.Gateway == ObjectKey.Of(gateway)),
    ];

    /// <summary>
    /// A policy that names a listener means one of the Gateway itself. The others also apply to those of its ListenerSets.
    /// </summary>
    public ListenerGuards Of(ListenerSource source, ListenerSpec listener)
    {
        ListenerGuards guards = ListenerGuards.None;
        foreach (GatewayPolicyResource policy in _policies)
        {
            if (policy.Listener is null || (source.Owner == gateway && policy.Listener == listener.Name))
            {
                if ((policy.Error ?? FindObstacle(policy, listener, guards)) is { } error)
                {
                    string message = $"the GatewayPolicy {ObjectKey.Of(policy.Source)} cannot be enforced: {error}";
                    return ListenerGuards.None with { Fault = new Objection("UnsupportedValue", message) };
                }

                ResolvedBackend? ofDefault = Resolve(policy.DefaultBackend, listener);
                ResolvedBackend? ofOverride = Resolve(policy.OverrideBackend, listener);
                guards = guards with
                {
                    Default = Merge(guards.Default, policy.Default, ofDefault, listener),
                    Override = Merge(guards.Override, policy.Override, ofOverride, listener),
                    Backends = [.. guards.Backends.Append(ofDefault).Append(ofOverride).OfType<ResolvedBackend>()],
                };
            }
        }

        ResolvedExtension named = extensions.WithProviders(new GatewayRule(), [guards.Default.Jwt, guards.Override.Jwt]);
        return named.Fault is { } fault
            ? ListenerGuards.None with { Fault = new Objection("UnsupportedValue", "a GatewayPolicy cannot be enforced: " + fault.Message) }
            : guards with { Providers = named.Providers };
    }

    /// <param name="earlier">What the listener has from other policies.</param>
    private static string? FindObstacle(GatewayPolicyResource policy, ListenerSpec listener, ListenerGuards earlier)
    {
        if (policy.Listener is not null && !listener.SpeaksHttp() && (policy.Default.Jwt ?? policy.Override.Jwt) is not null)
        {
            return $"a listener with the protocol {listener.Protocol} cannot require a JWT";
        }

        if (policy.Listener is not null && !listener.SpeaksHttp() && (policy.DefaultBackend ?? policy.OverrideBackend) is not null)
        {
            return $"a listener with the protocol {listener.Protocol} cannot have externalAuth";
        }

        return Overlap(earlier.Default, policy.Default) || Overlap(earlier.Override, policy.Override)
            ? "another policy sets one of its fields for this listener"
            : null;

        static bool Overlap(ListenerPolicy first, ListenerPolicy second) =>
            (first.Jwt is not null && second.Jwt is not null)
            || (first.ExternalAuth is not null && second.ExternalAuth is not null)
            || (first.AllowedAddresses is not null && second.AllowedAddresses is not null);
    }

    /// <summary>The JWT of a policy for all listeners applies to those that take HTTP.</summary>
    /// <param name="asked">The backend of the next one's external authorization; null if none applies.</param>
    private static ListenerPolicy Merge(ListenerPolicy earlier, ListenerPolicy next, ResolvedBackend? asked, ListenerSpec listener) => new()
    {
        Jwt = listener.SpeaksHttp() ? earlier.Jwt ?? next.Jwt : null,
        AllowedAddresses = earlier.AllowedAddresses ?? next.AllowedAddresses,
        ExternalAuth = earlier.ExternalAuth ?? asked?.AskedBy(next.ExternalAuth!),
    };

    /// <summary>Like a JWT, external authorization applies only to the listeners that take HTTP.</summary>
    private ResolvedBackend? Resolve(BackendReference? reference, ListenerSpec listener) =>
        reference is not null && listener.SpeaksHttp() ? backends.Resolve(gateway, BackendUse.Http, reference) : null;
}
