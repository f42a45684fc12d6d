using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Watches;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Timing;

namespace K8sConsul.Cli.Commands.Cluster;

/// <summary>Waits until the catalog has this machine's node. That proves its gossip key, its certificate and its token.</summary>
internal static class Registration
{
    private static readonly TimeSpan _timeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan _usualTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _pause = TimeSpan.FromMilliseconds(250);

    /// <param name="onWaiting">Told each new obstacle, once the wait has become longer than usual.</param>
    /// <exception cref="CommandFailedException">The node was not registered in time.</exception>
    public static async Task WaitAsync(
        RuntimeConfig config, DataFolder data, Action<string> onWaiting, TimeProvider time, CancellationToken cancellationToken)
    {
        if (config.Addresses is { Http: [], Https: [] })
        {
            throw new CommandFailedException("The agent has started, but it has no HTTP port at which to check its registration.");
        }

        using ConsulClient client = ConsulClient.TryCreate(OwnApi.Options(config) with { Token = config.Acl.AgentToken }, out string error)
            ?? throw new CommandFailedException(error);
        using var deadline = new Deadline(_timeout, time, cancellationToken);
        string obstacle = "the agent has not responded";
        string? told = null;
        long started = time.GetTimestamp();
        try
        {
            while (await FindObstacleAsync(client, config.Identity, data, deadline.Token) is { } found)
            {
                obstacle = found;
                if (found != told && time.GetElapsedTime(started) >= _usualTime)
                {
                    onWaiting(found);
                    told = found;
                }

                await Task.Delay(_pause, time, deadline.Token);
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new CommandFailedException(
                $"The agent runs, but its node is not registered after {_timeout.Minutes} minutes: {obstacle}. "
                + $"It keeps trying. Read its log with \"journalctl -u {SystemdUnit.Name}\".");
        }
    }

    private static async Task<string?> FindObstacleAsync(
        ConsulClient client, IdentityConfig identity, DataFolder data, CancellationToken cancellationToken)
    {
        try
        {
            CatalogNode? node = (await client.SendAsync(CatalogApi.Node(identity.NodeName), cancellationToken)).Value?.Node;
            if (node?.ID is not { } registered)
            {
                return "the catalog does not have it";
            }

            // A machine that replaces another one finds that machine's node at first.
            string own = identity.NodeId.Length > 0 ? identity.NodeId : data.Read("node-id");
            if (!registered.Equals(own.Trim(), StringComparison.OrdinalIgnoreCase))
            {
                return "another node has its name";
            }

            // The leader registers every member of gossip. Only the agent adds these, with its own token.
            return node.TaggedAddresses is { Count: > 0 } ? null : "the agent has not written its node to the catalog";
        }
        catch (ConsulException failure) when (failure.Code == RefusalCode.TokenNotFound)
        {
            return "the cluster does not have the agent's ACL token. After a removal or a restore, join with a new token and -again";
        }
        catch (ConsulException failure)
        {
            return failure.Message;
        }
    }
}
