using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Mesh;

namespace K8sConsul.Cli.Commands.Troubleshoot;

/// <summary>Checks each target of a discovery chain: its instances, its intention and its protocol.</summary>
internal sealed class ChainCheck(MeshReader reader, string source, DiscoveryChain chain)
{
    private readonly Dictionary<string, List<ServiceEntry>> _instances = new(StringComparer.Ordinal);

    /// <summary>For each resolver, its target and then its failover targets.</summary>
    private readonly string[][] _alternatives =
        [.. chain.Nodes.Values.Select(static node => node.Resolver).OfType<ChainResolver>().Select(TargetsOf)];

    /// <summary>Those of <see cref="_alternatives"/> that get requests. A split with a weight of zero gets none.</summary>
    private readonly string[][] _used = [.. ResolversWithTraffic(chain, chain.StartNode).Select(TargetsOf)];

    /// <param name="isImplicit">A transparent proxy also needs an intention for the name that it dials, wherever that is routed.</param>
    public IEnumerable<Finding> Run(bool isImplicit)
    {
        yield return Describe();

        ChainTarget[] targets =
            [.. _alternatives.SelectMany(static ids => ids).Distinct(StringComparer.Ordinal).Select(id => chain.Targets[id])];
        var health = targets.ToDictionary(static target => target.Id, CheckInstances, StringComparer.Ordinal);
        foreach (ChainTarget target in targets)
        {
            bool hasAlternative = _used.Where(ids => ids.Contains(target.Id, StringComparer.Ordinal)).All(ids => ids.Any(Works));
            yield return hasAlternative ? AtMostWarning(health[target.Id]) : health[target.Id];
            foreach (Finding finding in GatewaysOf(target).MeshGateways())
            {
                yield return finding;
            }
        }

        foreach (ChainTarget target in targets.Where(static target => target.Peer.Length > 0))
        {
            yield return new(Severity.Ok, "intention", $"not checked: the peer {target.Peer} decides who may call its {target.Service}");
        }

        IEnumerable<ChainTarget> local = targets.Where(static target => target.Peer.Length == 0);
        foreach (IGrouping<string, ChainTarget> service in local.GroupBy(static target => target.Service, StringComparer.Ordinal))
        {
            string[] protocols = [.. service.SelectMany(ProtocolsOf).Distinct(StringComparer.Ordinal)];
            bool isCalled = service.Any(target => _used.Any(ids => (Array.Find(ids, Works) ?? ids[0]) == target.Id));
            Finding intention = CheckIntention(service.Key, protocols);
            yield return isCalled ? intention : AtMostWarning(intention);
            if (CheckEscapeHatches(service) is { } hatch)
            {
                yield return isCalled ? hatch : AtMostWarning(hatch);
            }

            if (protocols.Length > 0)
            {
                yield return CheckProtocol(service.Key, protocols);
            }
        }

        if (isImplicit && !local.Any(target => target.Service == chain.ServiceName))
        {
            yield return CheckIntention(chain.ServiceName, protocols: []);
        }

        bool Works(string id) => health[id].Severity != Severity.Failure;
    }

    private static string[] TargetsOf(ChainResolver resolver) => [resolver.Target, .. resolver.Failover?.Targets ?? []];

    private static IEnumerable<ChainResolver> ResolversWithTraffic(DiscoveryChain chain, string name)
    {
        ChainNode node = chain.Nodes[name];
        IEnumerable<string> next = node.Routes.Select(static route => route.NextNode)
            .Concat(node.Splits.Where(static split => split.Weight > 0).Select(static split => split.NextNode));
        return node.Resolver is { } resolver
            ? [resolver]
            : next.Distinct(StringComparer.Ordinal).SelectMany(child => ResolversWithTraffic(chain, child));
    }

    private static Finding AtMostWarning(Finding finding) =>
        finding.Severity == Severity.Failure ? finding with { Severity = Severity.Warning } : finding;

    private Finding Describe()
    {
        IEnumerable<string> steps = chain.Nodes.Values
            .Where(static node => node.Type != ChainNode.ResolverType)
            .Select(static node => $"a {node.Type}")
            .Distinct(StringComparer.Ordinal)
            .Order(StringComparer.Ordinal);
        string through = string.Join(" and ", steps) is { Length: > 0 } text ? $" through {text}" : string.Empty;
        IEnumerable<string> targets = _alternatives.Select(ids => string.Join(", then ", ids.Select(id => NameOf(chain.Targets[id]))));
        return new(Severity.Ok, "chain", $"{chain.ServiceName} leads{through} to {string.Join("; ", targets)}");
    }

    private static string NameOf(ChainTarget target)
    {
        string subset = target.ServiceSubset.Length > 0 ? $" (subset {target.ServiceSubset})" : string.Empty;
        return $"{target.Service}{subset} in {(target.Peer.Length > 0 ? "the peer " + target.Peer : target.Datacenter)}";
    }

    private Finding CheckInstances(ChainTarget target)
    {
        const string Subject = "instances";
        string name = NameOf(target);
        if (target.External)
        {
            return new(Severity.Failure, Subject, $"{name}: ExternalSNI is not supported", "Route to a service of this mesh.");
        }

        string filter = target.Subset.Filter;
        List<ServiceEntry> instances;
        try
        {
            if (target.Peer.Length > 0)
            {
                return GatewaysOf(target).PeerInstances();
            }

            instances = _instances[target.Id] = reader.Instances(target.Service, target.Datacenter, filter);
        }
        catch (ConsulException failure) when (failure.StatusCode is not (0 or 403))
        {
            return new(Severity.Failure, Subject, $"{name}: the instances cannot be read", failure.Body.Trim());
        }

        if (instances.Count == 0)
        {
            return HealthFindings.Absent(Subject, name, reader.Absence(target.Service, target.Datacenter, filter), filter);
        }

        Finding listed = HealthFindings.Of(Subject, name, instances, target.Subset.OnlyPassing, Severity.Failure);
        if (!instances.TrueForAll(static instance => instance.Service.Kind == ServiceKinds.TerminatingGateway))
        {
            return listed;
        }

        Finding behind = GatewaysOf(target).BehindTerminatingGateway(instances[0].Service.Service);
        return listed.Severity > behind.Severity ? listed : behind;
    }

    private GatewayCheck GatewaysOf(ChainTarget target) => new(reader, target, NameOf(target));

    private IEnumerable<string> ProtocolsOf(ChainTarget target) =>
        from instance in _instances.GetValueOrDefault(target.Id) ?? []
        where instance.Service.Kind == "connect-proxy"
        let config = MeshReader.ToConfig(instance.Service.Proxy.Config)
        select ProxySettings.Read(config, ServiceKinds.Sidecar, warnings: []).Protocol ?? ServiceProtocols.Tcp;

    /// <summary>A sidecar with one of these settings denies all callers, whatever the intentions say.</summary>
    /// <returns>Null if no sidecar of the service has one.</returns>
    private Finding? CheckEscapeHatches(IGrouping<string, ChainTarget> service)
    {
        string?[] keys =
        [
            .. from target in service
               from instance in _instances.GetValueOrDefault(target.Id) ?? []
               select EscapeHatches.Find(EscapeHatches.Inbound, MeshReader.ToConfig(instance.Service.Proxy.Config)),
        ];
        if (Array.Find(keys, static found => found is not null) is not { } key)
        {
            return null;
        }

        return new Finding(
            Array.TrueForAll(keys, static found => found is not null) ? Severity.Failure : Severity.Warning,
            "sidecar",
            $"a sidecar of {service.Key} denies all callers, because it cannot enforce {key}",
            "Remove that key from the sidecar's Config, or from proxy-defaults.");
    }

    private Finding CheckIntention(string service, string[] protocols)
    {
        const string Subject = "intention";
        SourceRules rules = reader.Intentions(source, service).For(source);
        IntentionDecision decision = rules.Connection;
        if (decision.Allowed)
        {
            return new(Severity.Ok, Subject, $"{source} may call {service}: {decision.Reason}");
        }

        string denied = $"{source} may not call {service}: {decision.Reason}";
        if (!rules.HasPermissions)
        {
            string replace = decision.Intention?.SourceName == source && decision.Intention.DestinationName == service ? "-replace " : "";
            return new(Severity.Failure, Subject, denied, $"Allow it with `consul intention create {replace}{source} {service}`.");
        }

        if (!protocols.All(ServiceProtocols.IsHttp))
        {
            return new(Severity.Failure, Subject, denied, $"Remove the protocol tcp from the Config of the sidecars of {service}.");
        }

        if (rules.PermissionsDenyEverything)
        {
            string text = $"{source} may not call {service}: intention {decision.Intention} allows no request";
            return new(Severity.Failure, Subject, text, "Add a permission that allows, before any that denies every path.");
        }

        return new(
            Severity.Ok,
            Subject,
            $"{decision.Intention} decides each request; try one with `consul intention check -explain -path PATH {source} {service}`");
    }

    private Finding CheckProtocol(string service, string[] protocols)
    {
        const string Subject = "protocol";
        return Array.Find(protocols, protocol => protocol != chain.Protocol) is { } other
            ? new(
                Severity.Warning,
                Subject,
                $"{source} sends {chain.Protocol}, but a sidecar of {service} expects {other}",
                $"Set the protocol in the service-defaults of {service} only, and not in the Config of a sidecar or an upstream.")
            : new(Severity.Ok, Subject, $"{source} and {service} both use {chain.Protocol}");
    }
}
