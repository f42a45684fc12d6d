using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Clustering.Serving;
using K8sConsul.Gossip;
using K8sConsul.Loops;
using K8sConsul.Raft;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Leader;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Snapshots;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Relaying;

/// <summary>
/// Lets a datacenter of HashiCorp's Consul move one machine at a time. Without <c>migration.source</c>, it runs no loop and sees no other
/// module's requests.
/// </summary>
internal sealed class RelayModule : IServerModule<RelayModule>, IDisposable
{
    private const string Root = "/v1/" + MigrationStatus.Path;

    private readonly MigrationEndpoints _endpoints;
    private readonly SnapshotEndpoints _snapshots;
    private readonly HoldKeeper _holds;
    private readonly ClusterParts _cluster;
    private readonly SourceClient? _source;
    private readonly SourceMonitor? _monitor;
    private readonly AclCache? _tokens;
    private readonly RelayedSessions _sessions;

    public RelayModule(ServerContext server, ClusterParts cluster, SnapshotModule snapshots)
    {
        TimeProvider time = server.Time;
        SourceProbes? probes = null;
        RelayToken? reader = null;
        _snapshots = snapshots.Endpoints;
        _cluster = cluster;
        _sessions = new RelayedSessions(time);
        _holds = new HoldKeeper(
            cluster.Raft, server.Formats, cluster.Gate, cluster.Location, time, server.Loggers.CreateLogger<HoldKeeper>());
        if (server.Options.Migration is { } options)
        {
            // Each server has its own order, which spreads the load over the source.
            Uri[] addresses = [.. options.Addresses];
            Random.Shared.Shuffle(addresses);
            _source = new SourceClient(
                addresses, SourceConnections.CreateHandler(options.Tls, time), server.Options.ReadLimits, server.Options.Memory, time)
            {
                OwnAge = () => cluster.Raft.Freshness.LastContact,
            };
            _source.RequireIdentityAsync = new SourceIdentity(_source, cluster.Gossip.ForeignAddresses, server.Source, time).RequireAsync;
            reader = new RelayToken(options.TokenFile);
            var tokens = new SourceTokens(_source, reader, server.Source, time);
            var queries = new SourceQueries(_source, reader);
            probes = new SourceProbes(_source, server.Source, time);
            _monitor = new SourceMonitor(_source, reader, server.Source, time, server.Loggers.CreateLogger<SourceMonitor>());
            var relay = new Relay(_source, tokens, queries, _sessions, _holds, cluster.Location, cluster.Gate, cluster.Runner, time);
            _tokens = new AclCache(relay.ResolveAsync, server.Options.Acl, time);
            cluster.Authorizers.Source = _tokens;
            cluster.Dispatcher.Relay = relay;
        }

        _endpoints = new MigrationEndpoints(cluster.Location, _holds, probes, _snapshots.RestoreAsync, cluster.Gossip.Lan)
        {
            GatherEvidence = () => new LockEvidence(_sessions.Ages(), cluster.Locks.RunningDelays()),
            CopiedSessions = new CopiedSessions(server.LeaderLog),
            FindTokenFaultAsync =
                reader is not null && server.Options.Acl.IsEnabled ? stop => reader.FindFaultAsync(cluster.Authorizers, stop) : null,
        };
    }

    public static IEnumerable<ApiRoute> Routes(RouteBinder<RelayModule> bind)
    {
        Permission read = Permission.To(AclAccess.Read, AclResource.Operator);

        // As for snapshots: these steps read or replace every secret.
        Permission manage = Permission.To(AclAccess.Write, AclResource.Acl);
        return
        [
            Route(string.Empty, bind.Get(ApiScope.Server, read, static m => m._endpoints.StatusAsync).Needing(NeedOfStatus)),
            Route(
                "/hold",
                Step(bind.Put(ApiScope.Leader, manage, static m => m._endpoints.HoldAsync), "stage", "timeout"),
                Step(bind.Delete(ApiScope.Leader, manage, static m => m._endpoints.ReleaseAsync), "stage")),
            Route("/commit", Step(bind.Put(ApiScope.Leader, manage, static m => m._endpoints.CommitAsync), "stage", "source-index")),
            new(Root + "/locks", bind.Get(ApiScope.Leader, manage, static m => m._endpoints.LocksAsync)) { AddedInRelease = "2.5" },
            new(
                Root + "/state",
                bind.Get(ApiScope.Server, manage, static m => m._snapshots.SaveQuicklyAsync).Needing(SnapshotEndpoints.NeedOfSave),
                Step(bind.Put(ApiScope.Leader, manage, static m => m._endpoints.CopyAsync), "stage"))
            {
                BodyBytesMax = SnapshotEndpoints.StateBytesMax,
                StreamsBody = true,
            },
        ];

        static ApiRoute Route(string path, params ApiOperation[] operations) => new(Root + path, operations) { AddedInRelease = "2.4" };

        static ApiOperation Step(ApiOperation operation, params string[] parameters) =>
            operation.WithoutExamples("it needs servers of HashiCorp's Consul") with { Parameters = parameters };

        static Need NeedOfStatus(ApiRequest request) => request.Query.Has("stale") ? Need.StaleRead : Need.DefaultRead;
    }

    public IEnumerable<Loop> ServerLoops()
    {
        if (_monitor is not null)
        {
            yield return new("migration stage", stop => _holds.FollowAsync(onMoved: ForgetSource, stop));
            yield return new("migration source", stop => _monitor.RunAsync(_cluster.Location, stop));
        }
    }

    public IEnumerable<LeaderDuty> LeaderDuties() =>
    [
        new("write holds", _source is null ? LeadWithoutSourceAsync : _holds.LeadAsync)
        {
            MayFinish = _source is null,
            OutlivesRestore = true,
            RunsWhileRelaying = true,
        },
    ];

    public void Dispose() => _source?.Dispose();

    private void ForgetSource()
    {
        _tokens?.Clear();
        _sessions.Clear();
    }

    private Task LeadWithoutSourceAsync(CancellationToken cancellationToken)
    {
        HashSet<string> prepared = _cluster.Gossip.Lan().All
            .Where(static member => member.Status == MemberStatus.Alive && member.Tags.ContainsKey(ConsulTags.MigrationTag))
            .Select(static member => member.Tag(ConsulTags.Identity))
            .ToHashSet(StringComparer.Ordinal);
        RaftServer? voter = _cluster.Raft.Configuration.Servers.FirstOrDefault(peer => peer.IsVoter && prepared.Contains(peer.Id.Value!));
        return _holds.LeadWithoutSourceAsync(voter?.Id, cancellationToken);
    }
}
