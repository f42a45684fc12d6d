using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Server.Datacenters;
using K8sConsul.Server.Leader;
using K8sConsul.Server.Modules;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.ConfigEntries;

/// <summary>The routes and leader duties of config entries, intentions and discovery chains.</summary>
internal sealed class ConfigEntryModule : IServerModule<ConfigEntryModule>
{
    private const int BodyBytesMax = 1024 * 1024;

    private readonly ServerContext _server;
    private readonly ConfigEntryWriter _writer;
    private readonly ConfigEntryEndpoints _entries;
    private readonly ConfigEntryReplicaEndpoint _replica;
    private readonly IntentionReadEndpoints _intentionReads;
    private readonly IntentionWriteEndpoints _intentionWrites;
    private readonly DiscoveryChainEndpoint _chains;
    private ConfigEntryReplicator? _replicator;

    public ConfigEntryModule(ServerContext server, Func<CancellationToken, Task> ensureCa)
    {
        _server = server;
        _writer = new ConfigEntryWriter(server.Store, server.Log);
        _entries = new ConfigEntryEndpoints(server.Reader, _writer, server.Formats, server.Options.Acl);
        _replica = new ConfigEntryReplicaEndpoint(server.Reader, server.Loggers.CreateLogger<ConfigEntryModule>());
        _intentionReads = new IntentionReadEndpoints(server.Reader, server.Options.Mesh.AllowsByDefault);
        _intentionWrites = new IntentionWriteEndpoints(server.Reader, _writer, server.Time);
        _chains = new DiscoveryChainEndpoint(server.Reader, server.Options.Datacenter, ensureCa);
    }

    public CatchUpQueue CatchUps { get; } = new();

    public static IEnumerable<ApiRoute> Routes(RouteBinder<ConfigEntryModule> bind) =>
        [.. EntryRoutes(bind), .. IntentionRoutes(bind), .. ChainRoutes(bind)];

    /// <summary>Why the replication from the primary datacenter fails. Only a leader has errors.</summary>
    public IEnumerable<string> ReplicationErrors() => _replicator?.Error is { } error ? [$"config entries: {error}"] : [];

    public IEnumerable<LeaderDuty> LeaderDuties()
    {
        ILogger logger = _server.Loggers.CreateLogger<ConfigEntryModule>();
        bool isPrimary = !_server.Options.Acl.HasPrimaryElsewhere;
        ConfigEntryWriter writer = _writer.WithLog(_server.LeaderLog);
        var bootstrap = new ConfigEntryBootstrap(_server.Options.BootstrapEntries, isPrimary, writer, _server.Time, logger)
        {
            Jobs = _server.Jobs,
        };

        // A restart would add the configured entries to a restored state.
        var creation = new LeaderDuty("config entry bootstrap", bootstrap.RunAsync) { OutlivesRestore = true };
        if (isPrimary)
        {
            return [creation];
        }

        var replicator = new ConfigEntryReplicator(
            ReadReplicaPageAsync, _server.Store, _server.LeaderLog, _server.Formats, _server.Time, logger)
        {
            CatchUps = CatchUps,
        };
        _replicator = replicator;
        _server.Metrics.Registry.Gauge("leader.replication.config-entries.status", () => replicator.Index > 0 ? 1 : 0);
        _server.Metrics.Registry.Gauge("leader.replication.config-entries.index", () => replicator.Index);
        return [creation, new("config entry replication", replicator.RunAsync)];
    }

    private static ApiRoute[] EntryRoutes(RouteBinder<ConfigEntryModule> bind)
    {
        Permission read = Permission.CheckedByHandler(AclAccess.Read, AclResource.Service, AclResource.Intention, AclResource.Mesh);
        Permission write = Permission.CheckedByHandler(AclAccess.Write, AclResource.Service, AclResource.Intention, AclResource.Mesh);
        return
        [
            new(
                "/v1/config",
                bind.Put(ApiScope.Leader, write, static m => m._entries.WriteAsync).WithExamples(ConfigEntryExamples.Write))
            {
                BodyBytesMax = BodyBytesMax,
                Replicated = ReplicatedData.ConfigEntries,
            },
            new(
                "/v1/config/",
                bind.Get(ApiScope.Read, read, static m => m._entries.ReadAsync),
                bind.Delete(ApiScope.Leader, write, static m => m._entries.DeleteAsync).WithExamples(ConfigEntryExamples.Delete))
            {
                Replicated = ReplicatedData.ConfigEntries,
            },
            new(ConfigEntryReplicaEndpoint.Path, bind.Get(ApiScope.Read, read, static m => m._replica.ReadAsync)) { IsInternal = true },
        ];
    }

    private static ApiRoute[] IntentionRoutes(RouteBinder<ConfigEntryModule> bind)
    {
        Permission read = Permission.CheckedByHandler(AclAccess.Read, AclResource.Intention);
        Permission write = Permission.CheckedByHandler(AclAccess.Write, AclResource.Intention);
        Permission readService = Permission.CheckedByHandler(AclAccess.Read, AclResource.Service);
        return
        [
            Route(
                string.Empty,
                bind.Get(ApiScope.Read, Permission.Filtered(AclResource.Intention), static m => m.WithMesh(m._intentionReads.ListAsync)),
                bind.Post(ApiScope.Leader, write, static m => m.WithMesh(m._intentionWrites.CreateAsync))
                    .WithExamples(ConfigEntryExamples.CreateIntention)),
            Route(
                "/",
                bind.Get(ApiScope.Read, read, static m => m.WithMesh(m._intentionReads.ReadByIdAsync)),
                bind.Put(ApiScope.Leader, write, static m => m.WithMesh(m._intentionWrites.UpdateAsync))
                    .WithExamples(ConfigEntryExamples.UpdateIntention),
                bind.Delete(ApiScope.Leader, write, static m => m.WithMesh(m._intentionWrites.DeleteAsync))
                    .WithExamples(ConfigEntryExamples.DeleteIntention)),
            Route(
                "/exact",
                bind.Get(ApiScope.Read, read, static m => m.WithMesh(m._intentionReads.ReadExactAsync)),
                bind.Put(ApiScope.Leader, write, static m => m.WithMesh(m._intentionWrites.UpsertExactAsync))
                    .WithExamples(ConfigEntryExamples.UpsertExact),
                bind.Delete(ApiScope.Leader, write, static m => m.WithMesh(m._intentionWrites.DeleteExactAsync))
                    .WithExamples(ConfigEntryExamples.DeleteExact)),
            Route("/match", bind.Get(ApiScope.Read, read, static m => m.WithMesh(m._intentionReads.MatchAsync))),
            Route("/check", bind.Get(ApiScope.Read, readService, static m => m.WithMesh(m._intentionReads.CheckAsync))),
        ];

        static ApiRoute Route(string path, params ApiOperation[] operations) => new("/v1/connect/intentions" + path, operations)
        {
            BodyBytesMax = BodyBytesMax,
            Primary = PrimaryForwarding.Writes,
            Replicated = ReplicatedData.ConfigEntries,
        };
    }

    private static ApiRoute[] ChainRoutes(RouteBinder<ConfigEntryModule> bind)
    {
        Permission read = Permission.To(AclAccess.Read, AclResource.Service, static request => request.Argument);
        return
        [
            new(
                "/v1/discovery-chain/",
                bind.Get(ApiScope.Read, read, static m => m.WithMesh(m._chains.ReadAsync)),
                bind.Post(ApiScope.Read, read, static m => m.WithMesh(m._chains.ReadAsync)))
            {
                BodyBytesMax = BodyBytesMax,
            },
        ];
    }

    private ApiHandler WithMesh(ApiHandler handler) => _server.Options.Mesh.IsEnabled
        ? handler
        : static (_, _) => new(ApiResponse.Text(500, "Connect must be enabled in order to use this endpoint"));

    private ValueTask<ApiResponse> ReadReplicaPageAsync(ApiQuery query, CancellationToken cancellationToken) => _server.SendToPrimary(
        new ApiRequest
        {
            Method = "GET",
            Path = ConfigEntryReplicaEndpoint.Path,
            Query = query,
            Token = _server.Options.Acl.ReplicationToken(),
            Source = _server.Source,
        },
        cancellationToken);
}
