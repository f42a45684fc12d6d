using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Mesh;
using K8sConsul.Server.Catalog;
using K8sConsul.Server.ConfigEntries;
using K8sConsul.Server.Settings;
using K8sConsul.Server.Subscriptions;
using K8sConsul.State;
using K8sConsul.State.Watching;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.MeshCatalog;

/// <summary>The inputs of one proxy's configuration, from one version of the state. The subject is a <see cref="ProxyQuery"/>.</summary>
internal sealed class ProxyInputTopic(MeshOptions options, ILogger logger) : Topic<ProxyInput>("proxy-inputs")
{
    private static readonly string[] ChainKinds =
    [
        ConfigEntryKinds.ServiceDefaults, ConfigEntryKinds.ServiceRouter,
        ConfigEntryKinds.ServiceSplitter, ConfigEntryKinds.ServiceResolver,
    ];

    // One change wakes the feeds of all services, and their upstreams overlap.
    private readonly ConditionalWeakTable<StateSnapshot, ConcurrentDictionary<string, ProxyInput>> _upstreams = [];

    private readonly EntryDowngrader _downgrader = new("proxies or agents", logger);

    public override int SubjectLengthMax => 8 * 1024;

    /// <summary>ACL rules and the sources of intentions are case-sensitive.</summary>
    public override string Normalize(string subject) => subject;

    public override ProxyInput Decode(ReadOnlySpan<byte> value) => ProxyInput.Read(GoJsonParser.Parse(value));

    public (ulong Index, IReadOnlyList<ProxyInput> Inputs) Read(StateSnapshot state, ProxyQuery query, WatchSet? watches)
    {
        IConfigEntries entries = state.ConfigEntryView();
        string service = query.Service;
        bool allowsByDefault = query.DefaultPolicy.Length == 0 ? options.AllowsByDefault : query.DefaultPolicy == "allow";
        ConfigEntry?[] settings =
        [
            entries.ProxyDefaults(),
            entries.ServiceDefaults(service),
            entries.Mesh(),
            query.IsIngress ? entries.Find(ConfigEntryKinds.IngressGateway, service) : null,
        ];
        HashSet<string> implied = [.. ImplicitUpstreams(state, query, allowsByDefault)];
        ConcurrentDictionary<string, ProxyInput> shared = _upstreams.GetValue(state, static _ => new(StringComparer.Ordinal));
        ProxyInput[] inputs =
        [
            new(ProxyInput.Intentions, service, state.IntentionEntriesTo(service)) { AllowsByDefault = allowsByDefault },
            new(ProxyInput.Settings, service, [.. settings.OfType<ConfigEntry>()]),
            .. query.Upstreams.Except(implied, StringComparer.Ordinal).Select(name => Upstream(name, state)),
            .. implied.Select(name => shared.GetOrAdd(name, Upstream, state) with { IsImplicit = true }),
        ];
        return (state.MeshIndex(watches), [.. inputs.Select(input => ForReader(input, query)).OrderBy(KeyOf, StringComparer.Ordinal)]);
    }

    protected override (ulong Index, IReadOnlyList<ProxyInput> Records) Read(StateSnapshot state, string subject, WatchSet watches) =>
        Read(state, ProxyQuery.Parse(ApiQuery.Parse(subject) ?? ApiQuery.Empty), watches);

    /// <summary>ASCII, so that the ordinal order is that of the bytes.</summary>
    protected override string KeyOf(ProxyInput record) => $"{record.Kind}/{Uri.EscapeDataString(record.Service)}";

    protected override bool IsUnchanged(ProxyInput before, ProxyInput after) => before.IsSame(after);

    protected override bool IsVisible(ProxyInput record, Authorizer authorizer) => record.IsVisibleTo(authorizer);

    protected override byte[] Encode(ProxyInput record)
    {
        using var json = new PooledBuffer();
        ProxyInput.Write(new GoJsonWriter(json, pretty: false), record);
        return json.Span.ToArray();
    }

    private ProxyInput ForReader(ProxyInput input, ProxyQuery query) =>
        query.Format >= FormatVersions.Current ? input : input with { Entries = _downgrader.For(query.Format, input.Entries) };

    private static IEnumerable<string> ImplicitUpstreams(StateSnapshot state, ProxyQuery query, bool allowsByDefault) =>
        query.IsIngress ? state.GatewayServices(query.Service).Services.Select(static link => link.Service)
        : new CentralConfig(state.ConfigEntryView()).ModeOf(query.Service, query.Mode) != "transparent" ? []
        : state.MeshServices().Where(destination => MayCall(state, query.Service, destination, allowsByDefault));

    private static bool MayCall(StateSnapshot state, string source, string destination, bool allowsByDefault) =>
        new IntentionSet(destination, state.IntentionsTo(destination).Intentions, allowsByDefault).For(source)
            is { HasPermissions: true } or { Connection.Allowed: true };

    /// <summary>With the entries of every service that its chain can reach.</summary>
    private static ProxyInput Upstream(string name, StateSnapshot state)
    {
        List<ConfigEntry> entries = [];
        HashSet<string> seen = [name];
        var pending = new Queue<string>(seen);
        while (pending.TryDequeue(out string? service))
        {
            foreach (ConfigEntry entry in ChainKinds.Select(kind => state.ConfigEntry(kind, service).Entry).OfType<ConfigEntry>())
            {
                entries.Add(entry);
                foreach (string related in entry.RelatedServices().Where(seen.Add))
                {
                    pending.Enqueue(related);
                }
            }
        }

        return new ProxyInput(ProxyInput.Upstream, name, entries) { VirtualIps = [.. state.VirtualAddresses(name)] };
    }
}
