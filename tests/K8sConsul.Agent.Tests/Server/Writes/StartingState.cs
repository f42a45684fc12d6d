using K8sConsul.Agent.Tests.Requests;
using K8sConsul.Api;
using K8sConsul.Server.Acl;
using K8sConsul.Server.Certificates;
using K8sConsul.Server.Settings;
using K8sConsul.State;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Writes;

/// <summary>A state with the data that <see cref="RequestExample"/> assumes. It is immutable, so all cases share it.</summary>
internal sealed class StartingState
{
    /// <summary>The session that holds the locks.</summary>
    public const string Holder = "00000000-3333-3333-3333-333333333333";

    private readonly Lazy<ObjectGraph> _objects;

    private StartingState(StateSnapshot state, IReadOnlyList<GeneratedRequest> listings)
    {
        State = state;
        Listings = listings;
        _objects = new(() => ObjectGraph.Empty.With(ObjectGraph.StaticsOf(typeof(StateStore).Assembly)).With([state]));
    }

    public StateSnapshot State { get; }

    /// <summary>Reads that need no argument, and succeed on this state. No write may make one of them fail.</summary>
    public IReadOnlyList<GeneratedRequest> Listings { get; }

    /// <summary>Further reads, which no write may make fail with an exception.</summary>
    public IReadOnlyList<GeneratedRequest> VariedReads { get; private init; } = [];

    public ObjectGraph Objects => _objects.Value;

    public static async Task<StartingState> SmallAsync()
    {
        StateSnapshot state = Apply(await InitializeAsync(hasCa: true), Catalog(instances: 2).Concat(Keys(10)));
        return new StartingState(state, await FindListingsAsync(state));
    }

    public async Task<StartingState> WithEveryParameterAsync() =>
        new(State, Listings) { VariedReads = await ParameterReads.FindAsync(State) };

    /// <summary>It has no listings, which would take most of the time.</summary>
    public static async Task<StartingState> LargeAsync() =>
        new(Apply(await InitializeAsync(hasCa: true), Catalog(instances: 500).Concat(Keys(20_000))), []);

    /// <summary>Without a record of a later format, a restore takes the snapshot for one of HashiCorp's Consul, and converts it.</summary>
    public static async Task<StartingState> OfFirstFormatAsync() =>
        new(Apply(await InitializeAsync(hasCa: false), Catalog(instances: 2)), []);

    private static StateSnapshot Apply(StateSnapshot state, IEnumerable<StateCommand> commands)
    {
        var store = new StateStore();
        store.Replace(state, appliedIndex: 0);
        ulong index = 0;
        foreach (StateCommand command in commands)
        {
            CommandResult result = store.Apply(++index, command);
            Assert.True(result.Succeeded, result.Refused);
            store.Publish();
        }

        return store.Current;
    }

    /// <summary>The state of a new cluster with ACLs.</summary>
    private static async Task<StateSnapshot> InitializeAsync(bool hasCa)
    {
        await using LoneServer server = await LoneServer.StartAsync(new StateStore().Current);
        server.StartDutiesOf<AclModule>();
        await Eventually.TrueAsync(() => server.State.AclToken(TokenRecord.AnonymousAccessor).Token is not null, "the ACLs have begun");
        TokenRecord management = AclReconciler.Management(LoneServer.ManagementToken, "management", DateTimeOffset.UnixEpoch);
        await server.Raft.ApplyAsync(new AclSetCommand(management));
        await server.Raft.ApplyAsync(new AutopilotCommand(new AutopilotRecord(), IsConditional: false));
        if (hasCa)
        {
            Assert.Equal(200, (await server.SendAsync(new GeneratedRequest("PUT", CaRpc.InitializePath, []))).Status);
        }

        return server.State;
    }

    private static IEnumerable<StateCommand> Catalog(int instances)
    {
        var node = new NodeRecord { Node = "big", Address = "127.0.0.1", Datacenter = "dc1" };
        var alive = new CheckRecord { Node = node.Node, CheckId = CheckRecord.SerfHealthId, Status = CheckStatus.Passing };
        yield return new RegisterCommand { Node = node, Checks = [alive] };
        for (int i = 0; i < instances; i++)
        {
            var service = new ServiceRecord { Node = node.Node, Id = $"web-{i}", Service = "web", Tags = ["a", "b"], Port = 80 };
            CheckRecord check = alive with { CheckId = $"check-{i}", ServiceId = service.Id };
            yield return new RegisterCommand { Node = node, Service = service, Checks = [check] };

            var session = new SessionRecord
            {
                Id = $"{i:x8}{Holder[8..]}",
                Node = node.Node,
                NodeChecks = [alive.CheckId],
                LockDelay = TimeSpan.FromSeconds(15),
            };
            yield return new SessionCommand(Destroy: false, session);
        }
    }

    /// <summary>A tenth of the keys has an earlier version, and is locked.</summary>
    private static IEnumerable<StateCommand> Keys(int count)
    {
        var stamp = new KvStamp(TimeProvider.System.GetUtcNow(), new KvAuthor { Node = "server" });
        for (int i = 0; i < count; i++)
        {
            yield return new KvCommand(KvVerb.Set, new KvRecord { Key = $"app/{i}", Value = [1] });
        }

        var rule = new KvRetentionRecord { Prefix = "app/", Versions = 10, MaxAge = TimeSpan.FromDays(30), MaxBytes = 16 * 1024 * 1024 };
        yield return new KvRetentionCommand(rule, IsDeletion: false);
        for (int i = 0; i < count / 10; i++)
        {
            yield return new KvCommand(KvVerb.Set, new KvRecord { Key = $"app/{i}", Value = [2] }) { Stamp = stamp };
            yield return new KvCommand(KvVerb.Lock, new KvRecord { Key = $"app/{i}", Value = [2], Session = Holder }) { Stamp = stamp };
        }
    }

    private static async Task<IReadOnlyList<GeneratedRequest>> FindListingsAsync(StateSnapshot state)
    {
        await using LoneServer server = await LoneServer.StartAsync(state);
        List<GeneratedRequest> listings = [];
        foreach (ApiRoute route in ServerModules.RoutesForClients(new RouteSettings()))
        {
            var read = new GeneratedRequest("GET", route.Path, []);
            if (route.Find("GET") is { Scope: ApiScope.Read } && (await server.SendAsync(read)).Status == 200)
            {
                listings.Add(read);
            }
        }

        return listings;
    }
}
