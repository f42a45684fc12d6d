using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Execution;

/// <summary>The operator's requests to Consul. Each goes to the IP address of a pod.</summary>
public interface IConsulGateway
{
    /// <summary>Sets the credentials for later requests to this address.</summary>
    void Use(string address, AgentAccess access);

    Task<T> SendAsync<T>(string address, ConsulRequest<T> request, CancellationToken cancellation);

    /// <summary>For a request that takes longer than usual.</summary>
    Task<T> SendAsync<T>(string address, ConsulRequest<T> request, TimeSpan timeout, CancellationToken cancellationToken);

    /// <returns>No view if no server knows a leader or responds. IsDenied: a server rejected the token.</returns>
    Task<(ConsensusView? View, bool IsDenied)> ConsensusAsync(
        IReadOnlyList<(string Name, string Address)> servers, CancellationToken cancellation);

    /// <returns>The memory and disks of all servers. Empty if the server at this address does not report them.</returns>
    Task<IReadOnlyList<ServerCapacity>> CapacitiesAsync(string address, CancellationToken cancellationToken);

    /// <returns>What the first of these servers that knows a leader reports. Null if none does.</returns>
    Task<ObservedMigration?> MigrationAsync(IEnumerable<string> addresses, CancellationToken cancellationToken);

    Task<IReadOnlyList<LogPosition>> LogsAsync(IReadOnlyList<(string Name, string Address)> servers, CancellationToken cancellation);

    Task TransferLeadershipAsync(string address, string toId, CancellationToken cancellation);

    Task RemovePeerAsync(string address, string id, CancellationToken cancellation);

    /// <summary>Removes a failed member from gossip and from the catalog.</summary>
    Task ForgetAsync(string address, string name, CancellationToken cancellation);

    Task SetMinQuorumAsync(string address, int servers, CancellationToken cancellation);

    /// <summary>The names of the catalog nodes with this metadata.</summary>
    Task<IReadOnlyList<string>> NodesAsync(string address, string metaKey, string metaValue, CancellationToken cancellation);

    Task EnsureTokenAsync(
        string address, string? primary, string secret, TokenPolicy policy, string description, CancellationToken cancellation);

    Task<IReadOnlyList<AgentMember>?> WanMembersAsync(string address, CancellationToken cancellation);

    Task<string?> JoinWanAsync(string address, string other, CancellationToken cancellation);

    Task<KeyringResponse> KeyringAsync(string address, string datacenter, CancellationToken cancellation);

    Task InstallKeyAsync(string address, string key, CancellationToken cancellation);

    Task UseKeyAsync(string address, string key, CancellationToken cancellation);

    Task RemoveKeyAsync(string address, string key, CancellationToken cancellation);

    Task ReloadAsync(string address, AgentAccess access, CancellationToken cancellation);

    Task<string?> ShownCertificateAsync(string address, int port, CancellationToken cancellation);
}
