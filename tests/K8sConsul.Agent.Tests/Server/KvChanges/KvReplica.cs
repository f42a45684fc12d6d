using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Tokens;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.KvChanges;
using K8sConsul.Server.Reading;
using K8sConsul.Server.Settings;
using K8sConsul.Server.Telemetry;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State;
using K8sConsul.State.Commands;

namespace K8sConsul.Server.Tests.KvChanges;

/// <summary>A server's store with the product's routes for changes and pages, without Raft. It applies a log when it is told to.</summary>
internal sealed class KvReplica : ITokenResolver
{
    private static readonly ApiRouter _router = new(ServerModules.RoutesForClients(new RouteSettings()));
    private static readonly RpcMetrics _metrics = TestMetrics.New().Rpc;

    private readonly List<StateCommand> _log;
    private readonly KvChangeEndpoints _endpoints;
    private int _applied;

    /// <summary>Of the latest request. It catches up without waiting, so no other request comes in between.</summary>
    private Authorizer _rights = Authorizer.Unlimited;

    public KvReplica(List<StateCommand> log, ClusterId? cluster, long journalBytes, bool requiresListPermission = false)
    {
        _log = log;
        long started = Time.GetTimestamp();
        Store.KvJournal.BytesMax = () => journalBytes;
        Store.KvJournal.Clock = () => Time.GetElapsedTime(started);
        var reader = new StateReader(
            Store,
            new ReadLimits(TimeSpan.FromMinutes(5), TimeSpan.FromMinutes(10)),
            Time,
            static _ => TimeSpan.Zero,
            static () => new ReadFreshness(KnownLeader: true, TimeSpan.Zero),
            _metrics);
        Scopes = new CursorScopes(() => cluster);
        _endpoints = new KvChangeEndpoints(
            reader, new KvFeed(Store, reader, Time, _metrics), Scopes, BecomeFreshAsync, tokens: this, _metrics, requiresListPermission);
    }

    public StateStore Store { get; } = new();

    public ManualTime Time { get; } = new();

    public CursorScopes Scopes { get; }

    /// <summary>False for a server that serves a read although it is behind.</summary>
    public bool CatchesUp { get; init; } = true;

    /// <summary>What becomes of a request's rights while the server catches up. Null stands for a deleted token.</summary>
    public Func<Authorizer, Authorizer?> RightsOnceCaughtUp { get; init; } = static rights => rights;

    /// <summary>Applies further entries as one batch.</summary>
    public void Apply(int entriesMax = int.MaxValue)
    {
        for (int i = 0; i < entriesMax && _applied < _log.Count; i++)
        {
            StateCommand command = _log[_applied++];
            Store.Apply((ulong)_applied, command);
        }

        Store.Publish();
    }

    /// <param name="state">The leader's snapshot at the end of the log.</param>
    public void Load(StateSnapshot state)
    {
        _applied = _log.Count;
        Store.Replace(state, (ulong)_applied);
    }

    public async Task<ApiResponse> GetAsync(string path, string query = "", Authorizer? rights = null)
    {
        ApiRoute route = _router.Find(path, out string argument)!;
        ApiRequest request = TestServer.Request("GET", path, query);
        request.Argument = argument;
        _rights = rights ?? Authorizer.Unlimited;
        request.Authorizer = _rights;
        ApiHandler handler = route.Path == KvPaths.Changes ? _endpoints.ChangesAsync : _endpoints.ListAsync;
        return await (route.Find("GET")! with { Handler = handler }).RunAsync(request, TestContext.Current.CancellationToken);
    }

    public Task<ChangeReply> ChangesAsync(string prefix, string query = "", Authorizer? rights = null) =>
        ChangeReply.OfAsync(GetAsync(KvPaths.Changes + prefix, query, rights));

    private ValueTask BecomeFreshAsync(CancellationToken cancellationToken)
    {
        Apply(CatchesUp ? int.MaxValue : 0);
        return ValueTask.CompletedTask;
    }

    ValueTask<Authorizer?> ITokenResolver.ResolveAsync(string secret, CancellationToken cancellationToken) =>
        ValueTask.FromResult(RightsOnceCaughtUp(_rights));

    Task ITokenResolver.WaitForChangeAsync(string secret, Authorizer? known, CancellationToken cancellationToken) =>
        throw new InvalidOperationException("these routes watch no token themselves");
}
