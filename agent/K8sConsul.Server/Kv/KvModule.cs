using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Server.Dispatch;
using K8sConsul.Server.Leader;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Settings;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Kv;

/// <summary>The key/value store.</summary>
internal sealed class KvModule : IServerModule<KvModule>
{
    private readonly KvEndpoints _keys;
    private readonly TombstoneCollector _tombstones;

    public KvModule(ServerContext server, ConsistencyGate gate, Predicate<string> isDelayed)
    {
        Stamps = new KvStamps(server.Store, server.Time);
        FirstUse = new KvFirstUse(server.Store, server.Log, gate.TryBecomeFreshAsync, server.Loggers.CreateLogger<KvFirstUse>());
        _keys = new KvEndpoints(server.Reader, server.Log, Stamps, FirstUse, server.Options.Acl.EnableKeyListPolicy)
        {
            IsDelayed = isDelayed,
        };
        _tombstones = new TombstoneCollector(server.Store, server.LeaderLog, server.Time, server.Metrics.Leader);
    }

    public KvStamps Stamps { get; }

    public KvFirstUse FirstUse { get; }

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
                bind.Put(ApiScope.Leader, write, static m => m._keys.PutAsync).WithExamples(KvExamples.Put) with
                {
                    ValidateArgument = key => KvEndpoints.ValidateKey(key, settings),
                },
                bind.Delete(ApiScope.Leader, delete, static m => m._keys.DeleteAsync).WithExamples(KvExamples.Delete))
            {
                BodyBytesMax = settings.KvValueBytesMax,
                BodyTooLarge = bytes => KvEndpoints.TooLarge(bytes, settings.KvValueBytesMax),
                BodyUnreadable = KvEndpoints.Unreadable,
                HasMetaOnFailure = false,
            },
        ];
    }

    public IEnumerable<LeaderDuty> LeaderDuties() => [new("tombstones", _tombstones.RunAsync)];
}
