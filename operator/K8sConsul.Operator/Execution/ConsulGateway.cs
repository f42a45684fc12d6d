using System.Globalization;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;
using K8sConsul.Timing;

namespace K8sConsul.Operator.Execution;

/// <summary>Speaks to the servers of a cluster, each at its pod's address.</summary>
public sealed partial class ConsulGateway(ILogger<ConsulGateway> logger, TimeProvider time) : IConsulGateway, IDisposable
{
    /// <summary>Leaves out the live client agents, of which each node has one. Servers that ignore it return them too.</summary>
    private const string ServersAndDeparted = "Tags.role != node or Status != 1";

    /// <summary>More names would make a filter too long.</summary>
    private const int FilteredNamesMax = 32;

    /// <summary>A server that does not answer in this time is as good as one that is not there.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(3);

    /// <summary>If a member is silent, a server says so after gossip's own timeout, which is 13 seconds among 5,000 members.</summary>
    private static readonly TimeSpan _keyringTimeout = TimeSpan.FromSeconds(20);

    /// <summary>By address. A server gets another one with each new pod.</summary>
    private readonly RecentMap<string, Connection> _connections =
        new(TimeSpan.FromHours(1), time, StringComparer.Ordinal) { Forgotten = static (_, connection) => Close(connection) };

    /// <summary>From now on the server at this address is asked like this.</summary>
    public void Use(string address, AgentAccess access)
    {
        if (_connections.TryGetValue(address, out Connection? present) && present.Access == access)
        {
            return;
        }

        _connections.Set(address, ConnectionTo(address, access));
        if (present is not null)
        {
            Close(present);
        }
    }

    public Task<T> SendAsync<T>(string address, ConsulRequest<T> request, CancellationToken cancellation) =>
        AskAsync(ClientOf(address), request, cancellation);

    public Task<T> SendAsync<T>(string address, ConsulRequest<T> request, TimeSpan timeout, CancellationToken cancellationToken) =>
        AskAsync(ClientOf(address), request, timeout, cancellationToken);

    /// <summary>Makes sure that the tokens which the cluster itself uses exist. Policies are found by name.</summary>
    /// <param name="primary">The datacenter that manages them, whose copies may be older. Null: that of the server.</param>
    public async Task EnsureTokenAsync(
        string address, string? primary, string secret, TokenPolicy policy, string description, CancellationToken cancellation)
    {
        ConsulClient client = ClientOf(address);
        var there = new QueryOptions { Datacenter = primary };
        bool exists = await KnowsAsync(client, secret, there, cancellation).ConfigureAwait(false);
        if (exists && !policy.IsUpdated)
        {
            return;
        }

        List<AclPolicy> policies = await AskAsync(client, AclApi.Policies(there), cancellation).ConfigureAwait(false);
        var wanted = new AclPolicy { Name = policy.Name, Description = description, Rules = policy.Rules };
        if (policies.Find(known => known.Name == policy.Name) is not { } listed)
        {
            await AskAsync(client, AclApi.CreatePolicy(wanted), cancellation).ConfigureAwait(false);
        }
        else if (policy.MustBeOwn && !listed.Description.EndsWith(TokenPolicy.DescriptionSuffix, StringComparison.Ordinal))
        {
            throw new ReconcileException("NameConflict", $"the policy {policy.Name} exists in Consul and is not the operator's: rename it");
        }
        else if (policy.IsUpdated
            && (await AskAsync(client, AclApi.Policy(listed.ID, there), cancellation).ConfigureAwait(false)).Rules != policy.Rules)
        {
            wanted.ID = listed.ID;
            await AskAsync(client, AclApi.UpdatePolicy(wanted), cancellation).ConfigureAwait(false);
        }

        if (!exists)
        {
            var token = new AclToken { SecretID = secret, Description = description, Policies = [new AclLink { Name = policy.Name }] };
            await AskAsync(client, AclApi.CreateToken(token), cancellation).ConfigureAwait(false);
        }
    }

    private async Task<bool> KnowsAsync(ConsulClient client, string secret, QueryOptions there, CancellationToken cancellation)
    {
        try
        {
            await AskAsync(client, AclApi.TokenOfSecret(secret, there), cancellation).ConfigureAwait(false);
            return true;
        }
        catch (ConsulException refusal) when (refusal is { Code: RefusalCode.TokenNotFound } or { StatusCode: 404 })
        {
            // The second is a relayed response of Consul 1.15 or later.
            return false;
        }
    }

    /// <param name="servers">Names and addresses of the pods that run.</param>
    public async Task<(ConsensusView? View, bool IsDenied)> ConsensusAsync(
        IReadOnlyList<(string Name, string Address)> servers, CancellationToken cancellation)
    {
        bool isDenied = false;
        foreach ((string _, string address) in servers)
        {
            try
            {
                ConsulClient client = ClientOf(address);
                string leader = await AskAsync(client, StatusApi.Leader(), cancellation).ConfigureAwait(false);
                if (leader.Length == 0)
                {
                    continue;
                }

                RaftConfiguration raft = await AskAsync(client, OperatorApi.RaftConfiguration(), cancellation).ConfigureAwait(false);
                AutopilotHealth health = await AskAsync(client, OperatorApi.Health(), cancellation).ConfigureAwait(false);
                if (health.Servers is null || raft.Servers is null)
                {
                    // A leader that was elected a moment ago has not looked at the others yet.
                    continue;
                }

                AutopilotConfiguration autopilot = await AskAsync(client, OperatorApi.Autopilot(), cancellation).ConfigureAwait(false);
                List<AgentMember>? members = await MembersAsync(client, ServersAndDeparted, cancellation).ConfigureAwait(false);
                string version = health.Servers.Find(server => server.Leader)?.Version ?? "";
                Consensus consensus = View(raft, health, autopilot, new PoolServers(members ?? [], raft)) with
                {
                    FailedAgents = await FailedAgentsAsync(client, members ?? [], cancellation).ConfigureAwait(false),
                };
                return (new ConsensusView(address, consensus, version), false);
            }
            catch (ConsulException failure)
            {
                // The next server may be able to answer.
                isDenied |= failure.StatusCode == StatusCodes.Status403Forbidden;
            }
        }

        return (null, isDenied);
    }

    public async Task<IReadOnlyList<string>> NodesAsync(string address, string metaKey, string metaValue, CancellationToken cancellation)
    {
        var options = new QueryOptions { NodeMeta = [new(metaKey, metaValue)] };
        List<CatalogNode> nodes = await AskAsync(ClientOf(address), CatalogApi.Nodes(options), cancellation).ConfigureAwait(false);
        return [.. nodes.Select(node => node.Node)];
    }

    /// <summary>How far the logs of servers reach that have no leader. Those that do not answer are left out.</summary>
    public async Task<IReadOnlyList<LogPosition>> LogsAsync(IReadOnlyList<(string Name, string Address)> servers, CancellationToken cancellation)
    {
        List<LogPosition> logs = [];
        foreach ((string name, string address) in servers)
        {
            try
            {
                AgentSelf self = await AskAsync(ClientOf(address), AgentApi.Self(), cancellation).ConfigureAwait(false);
                if (self.Stats?.TryGetValue("raft", out Dictionary<string, string>? raft) == true)
                {
                    logs.Add(new LogPosition { Name = name, Term = Number(raft, "last_log_term"), Index = Number(raft, "last_log_index") });
                }
            }
            catch (ConsulException)
            {
                // It has no say in who is the newest.
            }
        }

        return logs;
    }

    public Task TransferLeadershipAsync(string address, string toId, CancellationToken cancellation) =>
        AskAsync(ClientOf(address), OperatorApi.TransferLeader(toId), cancellation);

    public Task RemovePeerAsync(string address, string id, CancellationToken cancellation) =>
        AskAsync(ClientOf(address), OperatorApi.RemovePeerById(id), cancellation);

    public Task ForgetAsync(string address, string name, CancellationToken cancellation) =>
        AskAsync(ClientOf(address), AgentApi.ForceLeave(name, prune: true), cancellation);

    public async Task SetMinQuorumAsync(string address, int servers, CancellationToken cancellation)
    {
        ConsulClient client = ClientOf(address);
        AutopilotConfiguration configuration = await AskAsync(client, OperatorApi.Autopilot(), cancellation).ConfigureAwait(false);
        configuration.MinQuorum = (ulong)servers;

        // Somebody else may change it at the same time: then this write does nothing, and the next look tries again.
        await AskAsync(client, OperatorApi.SetAutopilot(configuration, configuration.ModifyIndex), cancellation).ConfigureAwait(false);
    }

    /// <summary>The servers of all datacenters, as one of them knows them. Null: it does not answer.</summary>
    public async Task<IReadOnlyList<AgentMember>?> WanMembersAsync(string address, CancellationToken cancellation)
    {
        try
        {
            return await AskAsync(ClientOf(address), AgentApi.Members(string.Empty, wan: true), cancellation).ConfigureAwait(false) ?? [];
        }
        catch (ConsulException)
        {
            // The next look asks again.
            return null;
        }
    }

    /// <summary>Lets a server join one of another datacenter.</summary>
    /// <returns>Why it could not, or null.</returns>
    public async Task<string?> JoinWanAsync(string address, string other, CancellationToken cancellation)
    {
        try
        {
            await AskAsync(ClientOf(address), AgentApi.Join(other, wan: true), cancellation).ConfigureAwait(false);
            return null;
        }
        catch (ConsulException refusal)
        {
            return refusal.Body.Length > 0 ? refusal.Body : refusal.Message;
        }
    }

    /// <summary>The keys of the LAN pool, which every agent of the cluster is in. The answer has the pools of all datacenters.</summary>
    public async Task<KeyringResponse> KeyringAsync(string address, string datacenter, CancellationToken cancellation) =>
        (await AskAsync(ClientOf(address), OperatorApi.Keyring(), _keyringTimeout, cancellation).ConfigureAwait(false))
            .Single(pool => !pool.WAN && pool.Datacenter == datacenter);

    public Task InstallKeyAsync(string address, string key, CancellationToken cancellation) =>
        AskAsync(ClientOf(address), OperatorApi.InstallKey(key), _keyringTimeout, cancellation);

    public Task UseKeyAsync(string address, string key, CancellationToken cancellation) =>
        AskAsync(ClientOf(address), OperatorApi.UseKey(key), _keyringTimeout, cancellation);

    public Task RemoveKeyAsync(string address, string key, CancellationToken cancellation) =>
        AskAsync(ClientOf(address), OperatorApi.RemoveKey(key), _keyringTimeout, cancellation);

    /// <summary>Has each of these servers show the note. Whoever does not answer, or is of a release that shows none, is told again later.</summary>
    public Task TellAsync(IEnumerable<string> addresses, KubernetesNote note, CancellationToken cancellation) => Task.WhenAll(addresses.Select(async address =>
    {
        try
        {
            await AskAsync(ClientOf(address), OperatorApi.TellKubernetes(note), cancellation).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is ConsulException or ObjectDisposedException)
        {
            // The second: from now on this server is asked in another way, and this client is closed.
            LogNotTold(address, failure.Message);
        }
    }));

    /// <summary>Lets an agent read its files again. One that refuses or does not answer is asked another time.</summary>
    public async Task ReloadAsync(string address, AgentAccess access, CancellationToken cancellation)
    {
        using ConsulClient client = Connect(address, access);
        try
        {
            await AskAsync(client, AgentApi.Reload(), cancellation).ConfigureAwait(false);
        }
        catch (ConsulException failure)
        {
            LogNotReloaded(address, failure.Message);
        }
    }

    /// <summary>The SHA-256 of the certificate that an agent shows. Nothing is sent to it.</summary>
    /// <returns>Null when it shows none.</returns>
    public async Task<string?> ShownCertificateAsync(string address, int port, CancellationToken cancellation)
    {
        using var limit = new Deadline(RequestTimeout, time, cancellation);
        try
        {
            using Socket socket = await Dialer.ConnectAsync(address, port, limit.Token).ConfigureAwait(false);
            await using var stream = new SslStream(new NetworkStream(socket));
            SslClientAuthenticationOptions options = TrustedAuthorities.UnverifiedClientOptions();
            options.TargetHost = "localhost";
            await stream.AuthenticateAsClientAsync(options, limit.Token).ConfigureAwait(false);
            return stream.RemoteCertificate?.GetCertHashString(HashAlgorithmName.SHA256);
        }
        catch (Exception failure) when (failure is SocketException or IOException or AuthenticationException || (failure is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            return null;
        }
    }

    public void Dispose()
    {
        foreach (Connection connection in _connections.Values)
        {
            Close(connection);
        }
    }

    private Task<List<AgentMember>?> MembersAsync(ConsulClient client, string filter, CancellationToken cancellationToken) =>
        AskAsync(client, AgentApi.Members(string.Empty, wan: false, filter), cancellationToken);

    /// <returns>Those of the nodes that are not members.</returns>
    private async Task<IEnumerable<string>> NonMembersAsync(ConsulClient client, string[] nodes, CancellationToken cancellationToken)
    {
        if (nodes.Length == 0)
        {
            return [];
        }

        string filter = nodes.Length > FilteredNamesMax ? "" : string.Join(" or ", nodes.Select(node => "Name == " + GoText.Quote(node)));
        List<AgentMember> members = await MembersAsync(client, filter, cancellationToken).ConfigureAwait(false) ?? [];
        return nodes.Except(members.Select(member => member.Name), StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>A server that has restarted knows the agents that failed before only from the catalog.</summary>
    private async Task<IReadOnlyList<string>> FailedAgentsAsync(
        ConsulClient client, List<AgentMember> members, CancellationToken cancellationToken)
    {
        var options = new QueryOptions { Filter = "CheckID == serfHealth" };
        List<HealthCheck> checks = await AskAsync(client, HealthApi.State("critical", options), cancellationToken).ConfigureAwait(false);
        string[] unlisted =
            [.. checks.Select(check => check.Node).Except(members.Select(member => member.Name), StringComparer.OrdinalIgnoreCase)];
        return
        [
            .. members.Where(member => member.Status == (int)MemberStatus.Failed && member.Tags.GetValueOrDefault("role") == "node")
                .Select(member => member.Name),
            .. await NonMembersAsync(client, unlisted, cancellationToken).ConfigureAwait(false),
        ];
    }

    private Consensus View(RaftConfiguration raft, AutopilotHealth health, AutopilotConfiguration autopilot, PoolServers pool) => new()
    {
        FailureTolerance = health.FailureTolerance,
        MinQuorum = (int)autopilot.MinQuorum,
        GoneMembers = pool.Gone,
        LiveServers = pool.Live,
        ServersWithoutRelease = pool.WithoutRelease,
        Releases = pool.Releases,
        HasForeignServers = pool.HasForeign,
        HasForeignAcls = pool.HasForeignAcls,
        Peers =
        [
            .. raft.Servers.Select(server =>
            {
                AutopilotServerHealth? state = health.Servers.Find(other => other.ID == server.ID);
                return new Peer
                {
                    Id = server.ID,
                    Name = state?.Name ?? server.Node,
                    IsLeader = server.Leader,
                    IsVoter = server.Voter,
                    IsHealthy = state?.Healthy == true,
                    StableFor = state is null ? TimeSpan.Zero : time.GetUtcNow() - state.StableSince,
                };
            }),
        ],
    };

    private static long Number(Dictionary<string, string> stats, string name) =>
        long.TryParse(stats.GetValueOrDefault(name), NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : 0;

    private Task<T> AskAsync<T>(ConsulClient client, ConsulRequest<T> request, CancellationToken cancellation) =>
        AskAsync(client, request, RequestTimeout, cancellation);

    private async Task<T> AskAsync<T>(
        ConsulClient client, ConsulRequest<T> request, TimeSpan timeout, CancellationToken cancellation)
    {
        using var limit = new Deadline(timeout, time, cancellation);
        try
        {
            return (await client.SendAsync(request, limit.Token).ConfigureAwait(false)).Value;
        }
        catch (OperationCanceledException late) when (!cancellation.IsCancellationRequested)
        {
            throw new ConsulException($"Consul did not respond within {timeout.TotalSeconds:0} s", late);
        }
    }

    private ConsulClient ClientOf(string address) =>
        _connections.GetOrAdd(address, static unknown => ConnectionTo(unknown, AgentAccess.Plain)).Client.Value;

    private static Connection ConnectionTo(string address, AgentAccess access) => new(access, new(() => Connect(address, access)));

    private static void Close(Connection connection)
    {
        if (connection.Client.IsValueCreated)
        {
            connection.Client.Value.Dispose();
        }
    }

    private static ConsulClient Connect(string address, AgentAccess access)
    {
        var options = new ConsulClientOptions
        {
            Address = ClusterCertificates.ApiAddress(address, access.TrustedCas is not null),
            Token = access.Token,
            CaPem = access.TrustedCas ?? string.Empty,
            TlsServerName = access.Name,
            ConnectTimeout = RequestTimeout,
            SkipHttpMetrics = true,
        };
        return ConsulClient.TryCreate(options, out string error) ?? throw new ConsulException(error);
    }

    [LoggerMessage(111, LogLevel.Debug, "the server at {Address} does not show what the operator does: {Reason}")]
    private partial void LogNotTold(string address, string reason);

    [LoggerMessage(110, LogLevel.Warning, "the agent at {Address} does not read its files again: {Reason}")]
    private partial void LogNotReloaded(string address, string reason);

    private sealed record Connection(AgentAccess Access, Lazy<ConsulClient> Client);
}

/// <summary>How an agent is asked.</summary>
/// <param name="Token">Empty where access control is off.</param>
/// <param name="TrustedCas">Who signed its certificate, in PEM. Null: it has none, and is asked by HTTP.</param>
/// <param name="Name">That of its certificate.</param>
public sealed record AgentAccess(string Token, string? TrustedCas, string Name)
{
    public static AgentAccess Plain { get; } = new(string.Empty, null, string.Empty);
}

/// <param name="Address">A server that answers, to which changes are sent.</param>
/// <param name="Version">The leader's.</param>
public sealed record ConsensusView(string Address, Consensus Consensus, string Version);
