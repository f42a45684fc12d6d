using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Server.Leader;
using K8sConsul.Server.Modules;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Sessions;

/// <summary>Sessions, and the timers that end them.</summary>
internal sealed class SessionModule : IServerModule<SessionModule>
{
    private readonly SessionTimers _timers;
    private readonly SessionEndpoints _sessions;

    public SessionModule(ServerContext server)
    {
        _timers = new SessionTimers(
            server.Store, server.LeaderLog, server.Time, server.Loggers.CreateLogger<SessionTimers>(), server.Metrics.Leader);
        _sessions = new SessionEndpoints(server.Reader, server.Log, _timers, new SessionLimits(server.Options.SessionTtlMin));
        server.Metrics.Registry.Gauge("session_ttl.active", () => _timers.Active);
    }

    public static IEnumerable<ApiRoute> Routes(RouteBinder<SessionModule> bind)
    {
        Permission write = Permission.CheckedByHandler(AclAccess.Write, AclResource.Session);
        Permission see = Permission.Filtered(AclResource.Session);
        return
        [
            new(
                "/v1/session/create",
                bind.Put(ApiScope.Leader, write, static m => m._sessions.CreateAsync).WithExamples(SessionExamples.Create)),
            new(
                "/v1/session/destroy/",
                bind.Put(ApiScope.Leader, write, static m => m._sessions.DestroyAsync).WithExamples(SessionExamples.Destroy)),
            new("/v1/session/renew/", bind.Put(ApiScope.Leader, write, static m => m._sessions.RenewAsync).StoringNothing()),
            new("/v1/session/info/", bind.Get(ApiScope.Read, see, static m => m._sessions.InfoAsync)),
            new("/v1/session/node/", bind.Get(ApiScope.Read, see, static m => m._sessions.NodeAsync)),
            new("/v1/session/list", bind.Get(ApiScope.Read, see, static m => m._sessions.ListAsync)),
        ];
    }

    public IEnumerable<LeaderDuty> LeaderDuties() => [new("session timers", _timers.RunAsync)];
}
