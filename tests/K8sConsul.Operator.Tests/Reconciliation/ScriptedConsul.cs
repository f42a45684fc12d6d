using System.Collections.Concurrent;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Tests.Reconciliation;

/// <summary>Consul as the operator sees it. Every running server is a healthy voter, unless the test says otherwise.</summary>
internal sealed class ScriptedConsul : IConsulGateway
{
    private string _token = "";
    private string _leader = "";
    private int _minQuorum;

    public bool HasQuorum { get; set; } = true;

    public ObservedMigration? Migration { get; set; }

    public bool HasForeignServers { get; set; }

    public bool FailsTokenWrites { get; set; }

    public SortedSet<string> Peers { get; } = new(StringComparer.Ordinal);

    /// <summary>Servers that autopilot considers unhealthy, although their pods are ready.</summary>
    public HashSet<string> Unreachable { get; } = [];

    public List<ServerCapacity> Capacities { get; } = [];

    public List<string> ServersWithoutRelease { get; } = [];

    /// <summary>By secret. While there is a management token, no other token may read the Raft configuration.</summary>
    public Dictionary<string, TokenPolicy> Tokens { get; } = [];

    /// <summary>The primary key is the first.</summary>
    public List<string> Keyring { get; } = [];

    /// <summary>With the cluster UID in their node metadata.</summary>
    public Dictionary<string, string> FailedAgents { get; } = [];

    public List<AgentMember> WanMembers { get; } = [];

    public List<string> Joined { get; } = [];

    /// <summary>The fingerprint of the certificate that each address presents.</summary>
    public ConcurrentDictionary<string, string> Certificates { get; } = new(StringComparer.Ordinal);

    public Func<string, Task> OnReload { get; set; } = _ => Task.CompletedTask;

    /// <summary>A real server, for the requests that are not scripted.</summary>
    public ConsulClient? Server { get; set; }

    public async Task<T> SendAsync<T>(string address, ConsulRequest<T> request, CancellationToken cancellation) =>
        (await Server!.SendAsync(request, cancellation)).Value;

    public Task<T> SendAsync<T>(string address, ConsulRequest<T> request, TimeSpan timeout, CancellationToken cancellationToken) =>
        SendAsync(address, request, cancellationToken);

    public void Use(string address, AgentAccess access) => _token = access.Token;

    public Task<(ConsensusView? View, bool IsDenied)> ConsensusAsync(
        IReadOnlyList<(string Name, string Address)> servers, CancellationToken cancellation)
    {
        bool isDenied =
            Tokens.ContainsValue(TokenPolicy.GlobalManagement) && Tokens.GetValueOrDefault(_token) != TokenPolicy.GlobalManagement;
        string[] running = [.. servers.Select(server => server.Name)];
        Peers.UnionWith(running);
        int tolerance = running.Length - ServerPlan.Majority(Peers.Count);
        if (!HasQuorum || tolerance < 0 || isDenied)
        {
            return Task.FromResult<(ConsensusView?, bool)>((null, isDenied));
        }

        _leader = running.Contains(_leader) ? _leader : running[0];
        var voter = new Peer { IsVoter = true, StableFor = TimeSpan.FromMinutes(1) };
        string[] healthy = [.. running.Except(Unreachable)];
        var consensus = new Consensus
        {
            Peers = [.. Peers.Select(id => voter with { Id = id, Name = id, IsLeader = id == _leader, IsHealthy = healthy.Contains(id) })],
            FailureTolerance = tolerance - Unreachable.Count,
            MinQuorum = _minQuorum,
            HasForeignServers = HasForeignServers,
            ServersWithoutRelease = ServersWithoutRelease,
            FailedAgents = [.. FailedAgents.Keys],
        };
        return Task.FromResult<(ConsensusView?, bool)>((new ConsensusView(servers[0].Address, consensus, "1.0.0"), false));
    }

    public Task<ObservedMigration?> MigrationAsync(IEnumerable<string> addresses, CancellationToken cancellationToken) =>
        Task.FromResult(addresses.Any() ? Migration : null);

    public Task<IReadOnlyList<ServerCapacity>> CapacitiesAsync(string address, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<ServerCapacity>>(Capacities);

    public Task<IReadOnlyList<LogPosition>> LogsAsync(
        IReadOnlyList<(string Name, string Address)> servers, CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<LogPosition>>([.. servers.Select(server => new LogPosition { Name = server.Name, Index = 1 })]);

    public Task TransferLeadershipAsync(string address, string toId, CancellationToken cancellation) => Do(() => _leader = toId);

    public Task RemovePeerAsync(string address, string id, CancellationToken cancellation) => Do(() => Peers.Remove(id));

    public Task ForgetAsync(string address, string name, CancellationToken cancellation) => Do(() => FailedAgents.Remove(name));

    public Task SetMinQuorumAsync(string address, int servers, CancellationToken cancellation) => Do(() => _minQuorum = servers);

    public Task<IReadOnlyList<string>> NodesAsync(string address, string metaKey, string metaValue, CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<string>>([.. FailedAgents.Where(agent => agent.Value == metaValue).Select(agent => agent.Key)]);

    public Task EnsureTokenAsync(
        string address, string? primary, string secret, TokenPolicy policy, string description, CancellationToken cancellation) =>
        FailsTokenWrites ? throw new ConsulException("the token was not written") : Do(() => Tokens[secret] = policy);

    public Task<IReadOnlyList<AgentMember>?> WanMembersAsync(string address, CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<AgentMember>?>(WanMembers);

    public Task<string?> JoinWanAsync(string address, string other, CancellationToken cancellation)
    {
        Joined.Add(other);
        return Task.FromResult<string?>(null);
    }

    public Task<KeyringResponse> KeyringAsync(string address, string datacenter, CancellationToken cancellation) => Task.FromResult(
        new KeyringResponse { NumNodes = 1, Keys = Keyring.ToDictionary(key => key, _ => 1), PrimaryKeys = new() { [Keyring[0]] = 1 } });

    public Task InstallKeyAsync(string address, string key, CancellationToken cancellation) => Do(() => Keyring.Add(key));

    public Task UseKeyAsync(string address, string key, CancellationToken cancellation) =>
        Keyring.Remove(key) ? Do(() => Keyring.Insert(0, key)) : throw new ConsulException("the key is not installed");

    public Task RemoveKeyAsync(string address, string key, CancellationToken cancellation) =>
        Keyring[0] != key ? Do(() => Keyring.Remove(key)) : throw new ConsulException("the primary key cannot be removed");

    public Task ReloadAsync(string address, AgentAccess access, CancellationToken cancellation) => OnReload(address);

    public Task<string?> ShownCertificateAsync(string address, int port, CancellationToken cancellation) =>
        Task.FromResult(Certificates.GetValueOrDefault(address));

    private static Task Do(Action change)
    {
        change();
        return Task.CompletedTask;
    }
}
