using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Control;

/// <summary>A gateway that keeps itself registered with the agent while it runs.</summary>
/// <param name="registration">With an ID. If its check has a TTL, the gateway updates it.</param>
public sealed class SelfRegisteringGateway(ServiceRegistration registration) : ProxySource
{
    private static readonly TimeSpan _heartbeatInterval = TimeSpan.FromSeconds(10);

    private readonly string _id = registration.ID ?? throw new ArgumentException("The registration has no ID.", nameof(registration));

    /// <summary>Until then the agent may have the registration of an earlier run, with other addresses.</summary>
    private bool _hasRegistered;
    private volatile bool _hasLeft;

    internal override async Task<ProxyFeed> ReadAsync(ConsulClient client, string? hash, TimeSpan wait, CancellationToken cancellationToken)
    {
        try
        {
            if (_hasRegistered)
            {
                return await FetchAsync(client, ProxyApi.Config(_id, hash, wait), cancellationToken);
            }
        }
        catch (ConsulException failure) when (failure.StatusCode == 404 && !_hasLeft)
        {
            _hasRegistered = false;
        }

        await RegisterAsync(client, cancellationToken);
        _hasRegistered = true;
        return await FetchAsync(client, ProxyApi.Config(_id, hash: null, wait), cancellationToken);
    }

    internal override async Task AnnounceAsync(AgentSession session, CancellationToken stop)
    {
        await new AgentWatch("registration", session) { Interval = _heartbeatInterval }.RunAsync(
            async (client, isFresh, cancellationToken) =>
            {
                // The agent syncs a service with the token that registered it, and that token may have been replaced.
                if (isFresh)
                {
                    await RegisterAsync(client, cancellationToken);
                }

                if (registration.Check is { TTL: not null, CheckID: { } check })
                {
                    await client.SendAsync(AgentApi.UpdateCheck(check, new CheckUpdate { Status = "passing" }), cancellationToken);
                }
            },
            stop);
        _hasLeft = true;
        await session.TrySendAsync("deregistration", AgentApi.DeregisterService(_id));
    }

    private async Task RegisterAsync(ConsulClient client, CancellationToken cancellationToken) =>
        await client.SendAsync(AgentApi.RegisterService(registration, replaceExistingChecks: true), cancellationToken);
}
