using System.Globalization;
using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.Mesh.ApiEntries;
using K8sConsul.Server.Catalog;
using K8sConsul.Server.ConfigEntries;
using K8sConsul.Server.Settings;
using K8sConsul.State;
using K8sConsul.State.Watching;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.MeshCatalog;

/// <summary>The inputs of one proxy's configuration, from one version of the state. The subject is a <see cref="ProxyQuery"/>.</summary>
internal sealed class ProxyInputTopic(MeshOptions options, TimeProvider time, ILogger logger) : MeshTopic("proxy-inputs")
{
    private readonly UpstreamInputs _upstreams = new();
    private readonly PeerInputs _peers = new(time);
    private readonly EntryDowngrader _downgrader = new("proxies or agents", logger);

    /// <summary>The topic that these inputs refer to.</summary>
    public DirectoryTopic Directory => field ??= new DirectoryTopic(_upstreams, _downgrader);

    public override int SubjectLengthMax => 8 * 1024;

    /// <summary>ACL rules and the sources of intentions are case-sensitive.</summary>
    public override string Normalize(string subject) => subject;

    /// <summary>For an agent without a view, whose waits are short and mostly end without a change.</summary>
    public (ulong Index, IReadOnlyList<ProxyInput> Inputs) ReadForwarded(StateSnapshot state, ApiQuery parameters, WatchSet? watches)
    {
        (ulong index, IReadOnlyList<ProxyInput> inputs) = Read(state, ProxyQuery.Parse(parameters), watches);

        // After a change of the token's rights, the read is repeated without its index. It may then see other inputs at the same index.
        bool isKnown = parameters.Has("index")
            && parameters[ProxyQuery.UnlessIndexParameter] == index.ToString(CultureInfo.InvariantCulture);
        return (index, isKnown ? [] : inputs);
    }

    public (ulong Index, IReadOnlyList<ProxyInput> Inputs) Read(StateSnapshot state, ProxyQuery query, WatchSet? watches)
    {
        IConfigEntries entries = state.ConfigEntryView(watches);
        string service = query.Service;
        bool allowsByDefault = query.DefaultPolicy.Length == 0 ? options.AllowsByDefault : query.DefaultPolicy == "allow";
        IReadOnlyList<ServiceIntentionsEntry> intentionEntries = state.IntentionEntriesTo(service, watches);
        var intentions = new ProxyInput(ProxyInput.Intentions, service, intentionEntries) { AllowsByDefault = allowsByDefault };
        if (query.Caller.Length > 0)
        {
            ConfigEntry[] narrowed = [.. intentionEntries.Select(entry => entry.OnlyFor(query.Caller))];
            return (state.MeshIndex(), [ForReader(intentions with { Entries = narrowed })]);
        }

        ConfigEntry?[] settings =
        [
            entries.ProxyDefaults(),
            entries.ServiceDefaults(service),
            entries.Mesh(),

            // The entry of a gateway has the same kind as its registration.
            query.Kind is ServiceKinds.IngressGateway or ServiceKinds.TerminatingGateway ? entries.Find(query.Kind, service) : null,
        ];
        (ulong linksIndex, ProxyInput[] links) = LinkInputs.Of(query, state, watches);
        ApiGatewayEntries? api = query.Kind == ServiceKinds.ApiGateway ? ApiGatewayEntries.Find(service, entries) : null;
        ConfigEntry[] apiEntries = api is null ? [] : [.. IdentityHeaderGuard.EntriesOf(api, query.Format)];
        ProxyInput[] routes = query.Kind == ServiceKinds.ApiGateway ? [new(ProxyInput.Routes, service, apiEntries)] : [];
        (IEnumerable<ProxyInput> upstreams, IReadOnlySet<string>? excluded) = api is null
            ? ImplicitUpstreamsOf(query, allowsByDefault, state, watches)
            : new ImplicitUpstreams(UpstreamInputs.Implicit(api.Services, state, watches));
        if (query.Upstreams.Count > 0)
        {
            IEnumerable<ProxyInput> registered = query.Upstreams.Select(name => UpstreamInputs.Of(name, state, watches));
            upstreams = upstreams.UnionBy(registered, static input => input.Service, StringComparer.Ordinal)
                .OrderBy(KeyOf, StringComparer.Ordinal);
        }

        upstreams = [.. upstreams];
        IEnumerable<ProxyInput> peered = excluded is null ? [] : UpstreamInputs.LeadingToPeers(excluded, state, watches);
        (ulong peersIndex, IReadOnlyList<ProxyInput> peers) = _peers.Of(query, upstreams.Concat(peered), links, state, watches);

        // The kinds are in the order of their keys.
        IEnumerable<ProxyInput> inputs =
        [
            .. excluded is null ? [] : DirectoryReference(service, excluded, state),
            intentions,
            .. JwtInputs.Of(query, [intentions, .. links, .. routes], entries),
            .. links,
            .. peers,
            .. routes,
            new(ProxyInput.Settings, service, [.. settings.OfType<ConfigEntry>()]),
            .. query.Kind == ServiceKinds.MeshGateway ? MeshGatewayInputs.Targets(state, watches) : [],
            .. upstreams,
        ];
        ulong index = Math.Max(state.MeshIndex(), Math.Max(peersIndex, linksIndex));
        return (index, [.. inputs.Select(ForReader)]);

        ProxyInput ForReader(ProxyInput input) => JwtInputs.Guarded(input, query, allowsByDefault, entries).For(query.Format, _downgrader);
    }

    protected override (ulong Index, IReadOnlyList<ProxyInput> Records) Read(StateSnapshot state, string subject, WatchSet watches) =>
        Read(state, ProxyQuery.Parse(ApiQuery.Parse(subject) ?? ApiQuery.Empty), watches);

    /// <summary>Each exception is an input of its own, so that ACLs hide it with its service.</summary>
    private static ProxyInput[] DirectoryReference(string service, IReadOnlySet<string> excluded, StateSnapshot state) =>
    [
        new(ProxyInput.Directory, service, []) { DirectoryIndexMin = state.MeshServicesIndex },
        .. excluded.Select(static name => new ProxyInput(ProxyInput.Excluded, name, []))
            .OrderBy(static input => input.Key, StringComparer.Ordinal),
    ];

    private ImplicitUpstreams ImplicitUpstreamsOf(ProxyQuery query, bool allowsByDefault, StateSnapshot state, WatchSet? watches)
    {
        if (query.Kind == ServiceKinds.IngressGateway)
        {
            return new ImplicitUpstreams(UpstreamInputs.ExposedBy(query.Service, state, watches));
        }

        if (new CentralConfig(state.ConfigEntryView(watches)).ModeOf(query.Service, query.Mode) != "transparent")
        {
            return new ImplicitUpstreams([]);
        }

        // A proxy of 2.0 does not recognize destinations. A declared upstream is an input whatever the intentions say.
        ProxyInput[] denied = query.Format < FormatVersion.Release21 ? [] :
        [
            .. UpstreamInputs.DeniedDestinations(query.Service, allowsByDefault, state, watches)
                .Where(input => !query.Upstreams.Contains(input.Service, StringComparer.Ordinal)),
        ];
        ImplicitUpstreams callable = _upstreams.CallableFrom(query, allowsByDefault, state, watches);
        if (denied.Length == 0)
        {
            return callable;
        }

        return callable with
        {
            Listed = callable.Listed.UnionBy(denied, KeyOf, StringComparer.Ordinal).OrderBy(KeyOf, StringComparer.Ordinal),
        };
    }
}
