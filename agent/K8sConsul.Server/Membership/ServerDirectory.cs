namespace K8sConsul.Server.Membership;

/// <summary>A server of this datacenter, as gossip knows it.</summary>
/// <param name="Id">Node ID, which is also its name in the Raft configuration.</param>
/// <param name="RpcAddress">host:port of the server RPC port.</param>
public sealed record ServerInfo(string Id, string Name, string RpcAddress, bool IsAlive)
{
    /// <summary>About how much memory the services and checks take that are registered at its agent.</summary>
    public long RegisteredBytes { get; init; }
}

/// <summary>Finds servers by what gossip says about them.</summary>
public interface IServerDirectory
{
    ServerInfo? FindById(string id);
}
