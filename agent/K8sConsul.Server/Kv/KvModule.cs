using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Settings;

namespace K8sConsul.Server.Kv;

/// <summary>The key/value store.</summary>
internal sealed class KvModule : IServerModule<KvModule>
{
    private readonly KvEndpoints _keys;
    private readonly TombstoneCollector _tombstones;

    public KvModule(ServerContext server, RaftHost raft)
    {
        LockDelays = new LockDelayTable(server.Time);
        raft.OnLockDelay = LockDelays.Add;
        _keys = new KvEndpoints(server.Reader, server.Log, LockDelays, server.Options.Acl.EnableKeyListPolicy);
        _tombstones = new TombstoneCollector(server.Store, server.Log, server.Time, server.Metrics.Leader);
    }

    public LockDelayTable LockDelays { get; }

    public static IEnumerable<ApiRoute> Routes(RouteBinder<KvModule> bind)
    {
        RouteSettings settings = bind.Settings;
        Permission read = Permission.CheckedByHandler(AclAccess.Read, AclResource.Key);
        Permission write = Permission.To(AclAccess.Write, AclResource.Key, static request => request.Argument);
        Permission delete = Permission.CheckedByHandler(AclAccess.Write, AclResource.Key);
        return
        [
            new(
                "/v1/kv/",
                bind.Get(ApiScope.Read, read, static m => m._keys.GetAsync),
                bind.Put(ApiScope.Leader, write, static m => m._keys.PutAsync) with { ValidateArgument = ValidateKey },
                bind.Delete(ApiScope.Leader, delete, static m => m._keys.DeleteAsync))
            {
                BodyBytesMax = settings.KvValueBytesMax,
                BodyTooLarge = bytes => KvEndpoints.TooLarge(bytes, settings.KvValueBytesMax),
                BodyUnreadable = KvEndpoints.Unreadable,
                HasMetaOnFailure = false,
            },
        ];

        // Only writes are validated, so that such keys can still be read and deleted.
        string? ValidateKey(string key) =>
            settings.ValidatesKvKeys() && key.Trim() != key ? "Invalid key name: leading or trailing spaces are not allowed" : null;
    }

    public IEnumerable<Func<CancellationToken, Task>> LeaderDuties() => [_tombstones.RunAsync];
}
