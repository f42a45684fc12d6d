using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>The operator's requests to <see cref="SimulatedConsul"/>. The mesh, gateways and federation are not simulated.</summary>
internal sealed class SimulatedGateway(World world) : IConsulGateway
{
    private readonly Dictionary<string, AgentAccess> _access = [];
    private readonly Dictionary<string, string[]> _authorities = [];

    private SimulatedConsul Consul => world.Consul;

    public void Use(string address, AgentAccess access) => _access[address] = access;

    public Task<(ConsensusView? View, bool IsDenied)> ConsensusAsync(
        IReadOnlyList<(string Name, string Address)> servers, CancellationToken cancellation)
    {
        string? address = servers.Select(static server => server.Address).FirstOrDefault(KnowsLeader);
        bool isDenied = address is not null && !Consul.Accepts(Consul.Leader!, _access[address].Token);
        ConsensusView? view = address is null || isDenied ? null : new ConsensusView(address, Consul.View(), "1.0.0");
        return Task.FromResult((view, isDenied));
    }

    public Task<ObservedMigration?> MigrationAsync(IEnumerable<string> addresses, CancellationToken cancellationToken) =>
        throw new NotSupportedException("the model has no migration");

    public Task<IReadOnlyList<ServerCapacity>> CapacitiesAsync(string address, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<ServerCapacity>>([]);

    public Task<IReadOnlyList<LogPosition>> LogsAsync(
        IReadOnlyList<(string Name, string Address)> servers, CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<LogPosition>>(
            [.. servers.Select(server => Connect(server.Address)).OfType<ConsulProcess>().Select(LogOf)]);

    public Task TransferLeadershipAsync(string address, string toId, CancellationToken cancellation) =>
        WriteAsync(() => Consul.Lead(Consul.ProcessOf(Consul.Peers.Single(peer => peer.Id == toId))!), cancellation);

    public Task RemovePeerAsync(string address, string id, CancellationToken cancellation) =>
        WriteAsync(() => Consul.Peers.RemoveAll(peer => peer.Id == id), cancellation);

    public Task ForgetAsync(string address, string name, CancellationToken cancellation) => WriteAsync(
        () =>
        {
            Consul.Members.Remove(name);
            Consul.Peers.RemoveAll(peer => peer.Name == name);
        },
        cancellation);

    public Task SetMinQuorumAsync(string address, int servers, CancellationToken cancellation) =>
        WriteAsync(() => Consul.MinQuorum = servers, cancellation);

    public Task<IReadOnlyList<string>> NodesAsync(string address, string metaKey, string metaValue, CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<string>>([.. Consul.Members]);

    public Task EnsureTokenAsync(
        string address, string? primary, string secret, TokenPolicy policy, string description, CancellationToken cancellation) =>
        Consul.Leader?.AclPolicy is null
            ? throw new ConsulException("ACL support disabled")
            : WriteAsync(() => Consul.Tokens.Add(secret), cancellation);

    public Task<KeyringResponse> KeyringAsync(string address, string datacenter, CancellationToken cancellation)
    {
        List<string>[] rings = KeyringsSeenBy(address);
        return Task.FromResult(new KeyringResponse
        {
            NumNodes = rings.Length,
            Keys = rings.SelectMany(static ring => ring).CountBy(static key => key).ToDictionary(),
            PrimaryKeys = rings.CountBy(static ring => ring[0]).ToDictionary(),
        });
    }

    public Task InstallKeyAsync(string address, string key, CancellationToken cancellation) =>
        ChangeKeyringsAsync(address, ring => ring.Contains(key) ? [.. ring] : [.. ring, key], cancellation);

    public Task UseKeyAsync(string address, string key, CancellationToken cancellation) =>
        ChangeKeyringsAsync(address, ring => ring.Contains(key) ? [key, .. ring.Except([key])] : null, cancellation);

    public Task RemoveKeyAsync(string address, string key, CancellationToken cancellation) =>
        ChangeKeyringsAsync(address, ring => ring[0] == key ? null : [.. ring.Except([key])], cancellation);

    public Task ReloadAsync(string address, AgentAccess access, CancellationToken cancellation)
    {
        if (At(address) is { Certificate: not null } process)
        {
            process.Certificate = process.MountedCertificate;
        }

        return Task.CompletedTask;
    }

    public Task<string?> ShownCertificateAsync(string address, int port, CancellationToken cancellation) =>
        Task.FromResult(At(address)?.Certificate?.Fingerprint);

    public Task<T> SendAsync<T>(string address, ConsulRequest<T> request, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public Task<T> SendAsync<T>(string address, ConsulRequest<T> request, TimeSpan timeout, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public Task<IReadOnlyList<AgentMember>?> WanMembersAsync(string address, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public Task<string?> JoinWanAsync(string address, string other, CancellationToken cancellation) => throw new NotSupportedException();

    private ConsulProcess? At(string address) => Consul.Processes.FirstOrDefault(process => process.Pod.Content.Status.PodIP == address);

    private static LogPosition LogOf(ConsulProcess server) => new() { Name = server.Pod.Name, Index = server.Data.Index };

    private bool KnowsLeader(string address) => Connect(address) is { } server && Consul.Leader is not null && Consul.IsReady(server);

    /// <returns>The server, if it runs and the operator trusts its certificate.</returns>
    private ConsulProcess? Connect(string address)
    {
        ConsulProcess? server = At(address);
        if (_access[address].TrustedCas is not { } bundle)
        {
            return server;
        }

        if (!_authorities.TryGetValue(bundle, out string[]? trusted))
        {
            _authorities[bundle] = trusted = TlsFiles.SubjectsIn(bundle);
        }

        return trusted.Contains(server?.Certificate?.Issuer) ? server : null;
    }

    private List<string>[] KeyringsSeenBy(string address) =>
    [
        .. Consul.Processes.Where(process => process.GossipsWith(At(address)!))
            .Select(static process => process.Keyring ?? throw new ConsulException("encryption is not enabled")),
    ];

    /// <param name="change">Returns a member's next keyring, or null if that member refuses. The others still change theirs.</param>
    private Task ChangeKeyringsAsync(string address, Func<List<string>, string[]?> change, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        int refusals = 0;
        foreach (List<string> ring in KeyringsSeenBy(address))
        {
            if (change(ring) is { } next)
            {
                ring.Clear();
                ring.AddRange(next);
            }
            else
            {
                refusals++;
            }
        }

        world.Api.OnWrite();
        return refusals == 0 ? Task.CompletedTask : throw new ConsulException($"{refusals} nodes reported failure");
    }

    private Task WriteAsync(Action change, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        change();
        world.Api.OnWrite();
        return Task.CompletedTask;
    }
}
