using System.Collections.Immutable;
using System.Globalization;
using K8sConsul.Clustering.Serving;
using K8sConsul.Clustering.Sync;
using K8sConsul.Simulation.Bugs;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Simulation.Datacenter;

/// <summary>The machine's one instance, with its check and its lock, and the real sync of the agent.</summary>
internal sealed partial class ClientAgent : ICatalogSync, ISyncTokens, ISyncLog
{
    public const string Service = "web";

    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);

    private const string CheckId = "service:web";

    private static readonly TimeSpan _lockInterval = TimeSpan.FromSeconds(3);
    private static readonly CatalogAnswer _failed = new(CatalogOutcome.Failed, "no leader has responded");

    private readonly Signal _syncWanted = new();
    private LocalState _state = null!;
    private AgentSync _sync = null!;

    /// <summary>Whether the last run of the check has failed. The catalog may not show that yet, if a server is slow.</summary>
    public bool HasFailedCheck { get; private set; }

    string ISyncTokens.Agent => string.Empty;

    string ISyncTokens.Default => string.Empty;

    string ISyncTokens.ConfigFileRegistration => string.Empty;

    async ValueTask<RemoteRead> ICatalogSync.ReadAsync(string token, CancellationToken stop) =>
        await ReadStateAsync() is { } state
            ? new RemoteRead(CatalogAnswer.Done, OwnNodeIn(state))
            : new RemoteRead(_failed, Node: null);

    ValueTask<CatalogAnswer> ICatalogSync.RegisterAsync(CatalogRegistration registration, CancellationToken stop) =>
        WriteAsync(registration.ToRequest(Network.Datacenter).ToCommand());

    ValueTask<CatalogAnswer> ICatalogSync.DeregisterAsync(CatalogDeregistration deregistration, CancellationToken stop) =>
        WriteAsync(new DeregisterCommand(deregistration.NodeName, deregistration.ServiceId, deregistration.CheckId));

    void ISyncLog.Written(SyncWrite write, string id) => Note($"synced {write} {id}");

    void ISyncLog.Denied(SyncWrite write, string id) => Note($"denied {write} {id}");

    void ISyncLog.Failed(SyncWrite write, string id, string error) => Note($"failed to sync {write} {id}: {error}");

    void ISyncLog.SyncFailed(SyncStep step, string error) => Note($"{step} sync failed: {error}");

    private void StartSync()
    {
        _state = new LocalState(new LocalStateOptions(Machine.Name, CheckUpdateInterval: TimeSpan.Zero), Process, Network.Random.Next)
        {
            RestartGrace = Network.Bug == Bug.SyncInitialStatus ? TimeSpan.Zero : Machine.Grace,
            RunId = RunId,
        };
        _sync = new AgentSync(_state, this, Network.Random.Next);
        _state.OnSyncNeeded(() =>
        {
            _sync.TriggerChanges();
            _syncWanted.Set();
        });
        _state.SetNode(new NodeInfo { Id = Machine.NodeId, Name = Machine.Name, Address = Machine.Ip.ToString() });
        var service = new ServiceRecord { Node = Machine.Name, Id = Service, Service = Service, Port = 80 };
        var check = new LocalCheck
        {
            Record = new CheckRecord
            {
                Node = Machine.Name,
                CheckId = CheckId,
                Name = CheckId,
                ServiceId = Service,
                ServiceName = Service,
                Status = CheckStatus.Critical,
            },
            Definition = new CheckDefinitionRecord { Http = "http://localhost/", Interval = CheckInterval },
            Source = RegistrationSource.Config,
        };
        _state.PutService(new LocalService { Record = service, Source = RegistrationSource.Config }, [check]);
        Spawn(RunCheckAsync());
        Spawn(SyncAsync());
    }

    private async Task RunCheckAsync()
    {
        await Process.SleepAsync(_state.FirstRunDelay(CheckInterval));
        while (true)
        {
            await Process.SleepAsync(Network.Random.Next(TimeSpan.FromSeconds(1)));
            HasFailedCheck = !Machine.IsApplicationWell;
            string status = HasFailedCheck ? CheckStatus.Critical : CheckStatus.Passing;
            _state.UpdateCheck(CheckId, status, status);
            await Process.SleepAsync(CheckInterval);
        }
    }

    private async Task SyncAsync()
    {
        while (true)
        {
            _sync.SetClusterSize(Gossip.Members.Count);
            SyncStep step = _sync.Next(Process.Now, out TimeSpan? until);
            if (step == SyncStep.Wait)
            {
                await Process.WaitAsync(_syncWanted, until - Process.Now);
                continue;
            }

            var run = new SyncRun(_state, this, this, this);
            SyncOutcome outcome = await run.RunAsync(step, CancellationToken.None);
            _sync.Ended(step, outcome, run.Error, Process.Now);
        }
    }

    /// <summary>The application takes its lock whenever it does not have it. Its session ends with either check.</summary>
    private async Task HoldLockAsync()
    {
        while (true)
        {
            await Process.SleepAsync(_lockInterval);
            if (await ReadStateAsync() is not { } state || Machine.LockHolderIn(state) is not null)
            {
                continue;
            }

            string id = string.Create(CultureInfo.InvariantCulture, $"00000000-0000-4000-8000-{Network.Random.NextUInt64() >> 16:x12}");
            var session = new SessionRecord { Id = id, Node = Machine.Name, NodeChecks = [CheckRecord.SerfHealthId, CheckId] };
            if (await WriteAsync(new SessionCommand(Destroy: false, session)) == CatalogAnswer.Done)
            {
                await WriteAsync(new KvCommand(KvVerb.Lock, new KvRecord { Key = Machine.LockKey, Session = id }));
            }
        }
    }

    private Task<StateSnapshot?> ReadStateAsync() =>
        CallAsync(Need.DefaultRead, static server => Task.FromResult<StateSnapshot?>(server.Host.State));

    private async ValueTask<CatalogAnswer> WriteAsync(StateCommand command)
    {
        TimeSpan? gaveUpAt = null;
        CommandResult? result = await CallAsync(Need.Leader, ProposeAsync);
        gaveUpAt = Process.Now;
        return result switch
        {
            null => _failed,
            { Refused: { } refusal } => new CatalogAnswer(CatalogOutcome.Failed, refusal),
            _ => CatalogAnswer.Done,
        };

        Task<CommandResult?> ProposeAsync(ServerAgent leader)
        {
            if ((gaveUpAt is not null || Process.HasEnded) && HasOutdatedStatus(command))
            {
                Network.OutdatedStatusProposed(Machine, Process.HasEnded ? null : Process.Now - gaveUpAt);
            }

            return leader.ApplyAsync(command);
        }
    }

    private bool HasOutdatedStatus(StateCommand command) =>
        command is RegisterCommand register
        && Machine.Agent is ClientAgent current
        && register.Checks.Any(check => (check.Status == CheckStatus.Critical) != current.HasFailedCheck);

    private RemoteNode OwnNodeIn(StateSnapshot state)
    {
        if (state.Node(Machine.Name) is not { } node)
        {
            return new RemoteNode();
        }

        return new RemoteNode
        {
            Info = new NodeInfo { Id = node.Id, Name = node.Node, Address = node.Address },
            Services = state.ServicesOfNode(node.Node)
                .ToImmutableSortedDictionary(static service => service.Id, static service => service, StringComparer.Ordinal),
            Checks = state.ChecksOfNode(node.Node).Checks
                .ToImmutableSortedDictionary(static check => check.CheckId, static check => check, StringComparer.Ordinal),
        };
    }
}
