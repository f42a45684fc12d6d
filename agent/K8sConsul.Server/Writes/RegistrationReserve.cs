using K8sConsul.Raft;
using K8sConsul.Server.Membership;

namespace K8sConsul.Server.Writes;

/// <summary>
/// A server holds its own registrations in its agent, beside the state. The leader measures only its own heap, and a follower can refuse
/// no entry. So each server counts as data what the server with the most registrations holds beyond itself, as gossip reports it.
/// </summary>
internal static class RegistrationReserve
{
    /// <param name="servers">One that is down counts too, because it restores its registrations when it returns.</param>
    public static long BytesOf(IReadOnlyList<ServerInfo> servers, RaftConfiguration configuration, ServerId self)
    {
        long most = 0;
        long own = 0;
        foreach (ServerInfo server in servers.Where(static server => server.RegisteredBytes > 0))
        {
            var id = new ServerId(server.Id);
            if (id == self)
            {
                own = server.RegisteredBytes;
            }
            else if (configuration.Servers.Any(member => member.Id == id))
            {
                most = Math.Max(most, server.RegisteredBytes);
            }
        }

        return Math.Max(most - own, 0);
    }
}
