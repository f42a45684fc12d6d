using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Server.Kv;
using K8sConsul.Server.Leader;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Settings;

namespace K8sConsul.Server.KvHistory;

/// <summary>The history and the expiry of keys.</summary>
internal sealed class KvHistoryModule : IServerModule<KvHistoryModule>
{
    private const string Release = "2.3";
    private const int RuleBytesMax = 4096;

    private readonly RetentionEndpoints _rules;
    private readonly HistoryEndpoints _history;
    private readonly TtlEndpoints _deadlines;
    private readonly KvSweeper _sweeper;

    public KvHistoryModule(ServerContext server, ClusterParts cluster, KvModule keys)
    {
        bool requiresListPermission = server.Options.Acl.EnableKeyListPolicy;
        Func<long> historyBytesMax = () => server.Options.Memory.Shares.KeyHistoryBytesMax;
        _rules = new RetentionEndpoints(server.Reader, server.Log, keys.Stamps, keys.FirstUse, cluster.HasOnlyRunAsync, historyBytesMax);
        _history = new HistoryEndpoints(server.Reader, server.Log, keys.Stamps, requiresListPermission);
        _deadlines = new TtlEndpoints(server.Reader, keys.Stamps, keys.FirstUse, server.Clock, requiresListPermission);
        _sweeper = new KvSweeper(server.Store, server.LeaderLog, server.Clock, server.Time) { HistoryBytesMax = historyBytesMax };
    }

    public static IEnumerable<ApiRoute> Routes(RouteBinder<KvHistoryModule> bind)
    {
        RouteSettings settings = bind.Settings;
        Permission operate = Permission.To(AclAccess.Write, AclResource.Operator);
        Permission read = Permission.CheckedByHandler(AclAccess.Read, AclResource.Key);
        Permission write = Permission.CheckedByHandler(AclAccess.Write, AclResource.Key);
        Permission writeKey = Permission.To(AclAccess.Write, AclResource.Key, static request => request.Argument);
        return
        [
            new(
                "/v1/kv-retention/",
                bind.Get(ApiScope.Read, Permission.Filtered(AclResource.Operator), static m => m._rules.ListAsync) with { Parameters = [] },
                bind.Put(ApiScope.Leader, operate, static m => m._rules.SetAsync)
                    .WithExamples(KvHistoryExamples.SetRule) with { Parameters = [] },
                bind.Delete(ApiScope.Leader, operate, static m => m._rules.DeleteAsync)
                    .WithExamples(KvHistoryExamples.DeleteRule) with { Parameters = [] })
            {
                AddedInRelease = Release,
                BodyBytesMax = RuleBytesMax,
                HasMetaOnFailure = false,
            },
            new(
                "/v1/kv-history/",
                bind.Get(ApiScope.Read, write, static m => m._history.ReadAsync) with { Parameters = HistoryEndpoints.ReadParameters },
                bind.Delete(ApiScope.Leader, write, static m => m._history.PurgeAsync)
                    .WithExamples(KvHistoryExamples.Purge) with { Parameters = ["recurse"] })
            {
                AddedInRelease = Release,
                HasMetaOnFailure = false,
            },
            new(
                "/v1/kv-ttl/",
                bind.Get(ApiScope.Read, read, static m => m._deadlines.ReadAsync) with { Parameters = ["recurse", "limit", "after"] },
                bind.Put(ApiScope.Leader, writeKey, static m => m._deadlines.PutAsync).WithExamples(KvHistoryExamples.PutWithTtl) with
                {
                    Parameters = ["ttl", "flags", "cas", KvMessages.MessageParameter, KvMessages.ChangeIdParameter],
                    ValidateArgument = key => KvEndpoints.ValidateKey(key, settings),
                })
            {
                AddedInRelease = Release,
                BodyBytesMax = settings.KvValueBytesMax,
                BodyTooLarge = bytes => KvEndpoints.TooLarge(bytes, settings.KvValueBytesMax),
                HasMetaOnFailure = false,
            },
        ];
    }

    public IEnumerable<LeaderDuty> LeaderDuties() => [new("key sweeper", _sweeper.RunAsync)];
}
