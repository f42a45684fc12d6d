using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using K8sConsul.Go;
using static K8sConsul.Go.GoText;

namespace K8sConsul.Mesh;

/// <summary>Compiles routers, splitters and resolvers into a <see cref="DiscoveryChain"/>. It looks entries up by name only.</summary>
public sealed partial class ChainCompiler
{
    /// <summary>Of nested splitters, and of consecutive redirects.</summary>
    private const int DepthMax = 64;

    /// <summary>Splits and resolution steps of one chain. Nested splitters multiply, so a few entries could produce billions.</summary>
    private const int StepsMax = 20_000;

    private readonly IConfigEntries _entries;
    private readonly ChainRequest _request;
    private readonly ResolverTarget _start;
    private readonly string _protocol;
    private readonly Dictionary<string, ChainNode> _nodes = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ChainTarget> _targets = new(StringComparer.Ordinal);

    /// <summary>The overrides that changed something.</summary>
    private ChainOverrides _applied = new();
    private bool _usesEntries;
    private int _steps;

    private ChainCompiler(IConfigEntries entries, ChainRequest request)
    {
        _entries = entries;
        _request = request;
        _start = request.Peer.Length > 0
            ? new ResolverTarget { Service = request.Service, Peer = request.Peer }
            : new ResolverTarget { Service = request.Service, Datacenter = request.EvaluateInDatacenter.Or(request.Datacenter) };
        _protocol = request.Peer.Length > 0 ? ServiceProtocols.Tcp : entries.ProtocolOf(request.Service);
    }

    public static bool TryCompile(
        IConfigEntries entries, ChainRequest request, [NotNullWhen(true)] out DiscoveryChain? chain, [NotNullWhen(false)] out string? error)
    {
        try
        {
            chain = new ChainCompiler(entries, request).Compile();
            error = null;
            return true;
        }
        catch (InvalidChainException failure)
        {
            chain = null;
            error = failure.Message;
            return false;
        }
    }

    private static string NodeName(string service) => $"{service}.{MeshNames.Default}.{MeshNames.Default}";

    /// <summary>The outer split wins where both change the same header.</summary>
    private static HeaderModifiers? Merge(HeaderModifiers? outer, HeaderModifiers? inner)
    {
        return outer is null || inner is null ? outer ?? inner : new HeaderModifiers
        {
            Add = Union(outer.Add, inner.Add),
            Set = Union(outer.Set, inner.Set),
            Remove = [.. inner.Remove.Union(outer.Remove, StringComparer.OrdinalIgnoreCase)],
        };

        static Dictionary<string, string> Union(IReadOnlyDictionary<string, string> first, IReadOnlyDictionary<string, string> second) =>
            new(first.UnionBy(second, static pair => pair.Key, StringComparer.OrdinalIgnoreCase), StringComparer.Ordinal);
    }

    private DiscoveryChain Compile()
    {
        string protocol = _request.Overrides.OverrideProtocol.ToLowerInvariant().Or(_protocol);
        if (protocol != _protocol)
        {
            _applied = _applied with { OverrideProtocol = protocol };
        }

        bool skipsRouting =
            _start.Peer.Length > 0 || (_request.Overrides.OverrideProtocol.Length > 0 && !ServiceProtocols.IsHttp(protocol));
        string start = skipsRouting ? AddResolver(_start)
            : Find<ServiceRouterEntry>(ConfigEntryKinds.ServiceRouter, _start.Service) is { } router ? AddRouter(router)
            : AddSplitterOrResolver(_start);
        if (_nodes[start].Resolver is null && !ServiceProtocols.IsHttp(_protocol))
        {
            throw Invalid($"uses a protocol {Quote(_protocol)} that does not permit advanced routing or splitting behavior");
        }

        return new DiscoveryChain
        {
            ServiceName = _start.Service,
            Namespace = MeshNames.Default,
            Partition = MeshNames.Default,
            Datacenter = _start.Datacenter,
            CustomizationHash = _applied == new ChainOverrides()
                ? string.Empty
                : Convert.ToHexStringLower(SHA256.HashData(MeshJson.Serialize(_applied)), 0, 4),
            Default = !_usesEntries,
            Protocol = protocol,
            ServiceMeta = ((_start.Peer.Length > 0 ? null : _entries.ServiceDefaults(_start.Service)) ?? new()).Meta,
            StartNode = start,
            Nodes = _nodes,
            Targets = _targets,
        };
    }

    private string AddRouter(ServiceRouterEntry router)
    {
        var catchAll = new ServiceRoute
        {
            Match = new() { Http = new() { PathPrefix = "/" } },
            Destination = new() { Service = router.Name },
        };
        List<ChainRoute> routes = [];
        foreach (ServiceRoute route in router.Routes.Append(catchAll))
        {
            ServiceRouteDestination destination = route.Destination ?? new();
            var target = _start with { Service = destination.Service.Or(router.Name), ServiceSubset = destination.ServiceSubset };
            routes.Add(new ChainRoute { Definition = route, NextNode = AddSplitterOrResolver(target) });
        }

        return Add(new ChainNode { Type = ChainNode.RouterType, Name = NodeName(router.Name), Routes = routes });
    }

    private string AddSplitterOrResolver(ResolverTarget target)
    {
        if (FindSplitter(target) is not { } splitter)
        {
            return AddResolver(target);
        }

        List<ChainSplit> splits = Flatten(splitter, ancestors: []);
        return Add(new ChainNode
        {
            Type = ChainNode.SplitterType,
            Name = NodeName(splitter.Name),
            Splits = splits,
            LoadBalancer = splits
                .Select(split => _nodes[split.NextNode].LoadBalancer)
                .FirstOrDefault(static balancer => balancer is { IsHashBased: true }),
        });
    }

    /// <summary>Replaces each split that leads to another splitter with that splitter's splits.</summary>
    private List<ChainSplit> Flatten(ServiceSplitterEntry splitter, string[] ancestors)
    {
        string[] path = Extend(ancestors, $"{ChainNode.SplitterType}:{NodeName(splitter.Name)}", "reference");
        RequireProtocol(splitter.Name);
        List<ChainSplit> splits = [];
        foreach (ServiceSplit split in splitter.Splits)
        {
            var target = _start with { Service = split.Service.Or(splitter.Name), ServiceSubset = split.ServiceSubset };
            if (target.Service == splitter.Name || FindSplitter(target) is not { } nested)
            {
                splits.Add(new ChainSplit { Definition = split, Weight = split.Weight, NextNode = AddResolver(target) });
                continue;
            }

            splits.AddRange(Flatten(nested, path).Select(inner => inner with
            {
                Weight = ServiceSplit.Round(split.Weight * inner.Weight / 100),
                Definition = inner.Definition with
                {
                    RequestHeaders = Merge(split.RequestHeaders, inner.Definition.RequestHeaders),
                    ResponseHeaders = Merge(split.ResponseHeaders, inner.Definition.ResponseHeaders),
                },
            }));
        }

        return splits;
    }

    private ServiceSplitterEntry? FindSplitter(ResolverTarget target) =>
        target.ServiceSubset.Length == 0 ? Find<ServiceSplitterEntry>(ConfigEntryKinds.ServiceSplitter, target.Service) : null;

    private T? Find<T>(string kind, string service)
        where T : ConfigEntry
    {
        var entry = _entries.Find(kind, service) as T;
        _usesEntries |= entry is not null;
        return entry;
    }

    private string Add(ChainNode node)
    {
        string key = $"{node.Type}:{node.Name}";
        _nodes[key] = node;
        return key;
    }

    /// <summary>Adds a step to a path through the entries, and refuses cycles and chains that are too large.</summary>
    private string[] Extend(string[] path, string step, string link)
    {
        if (path.Contains(step, StringComparer.Ordinal))
        {
            throw new InvalidChainException($"detected circular {link}: [{string.Join(" -> ", path)} -> {step}]");
        }

        return path.Length < DepthMax && ++_steps <= StepsMax
            ? [.. path, step]
            : throw Invalid($"is too large: the limits are {DepthMax} levels and {StepsMax} splits, redirects and targets");
    }

    private void RequireProtocol(string service)
    {
        string protocol = _entries.ProtocolOf(service);
        if (protocol != _protocol)
        {
            throw Invalid($"uses inconsistent protocols; service {Quote(service)} has {Quote(protocol)} which is not {Quote(_protocol)}");
        }
    }

    private InvalidChainException Invalid(string problem) => new($"discovery chain {Quote(_start.Service)} {problem}");

    /// <summary>Unwinds the recursion; <see cref="TryCompile"/> returns its message.</summary>
    private sealed class InvalidChainException(string message) : UserErrorException(message);
}
