using System.Net;
using System.Text.Json;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;

namespace K8sConsul.Proxy.Control;

/// <summary>A gateway that keeps itself registered with the agent while it runs.</summary>
/// <param name="registration">As the flags give it, with an ID. If its check has a TTL, the gateway updates it.</param>
public sealed class SelfRegisteringGateway(ServiceRegistration registration) : ProxySource
{
    private readonly string _id = registration.ID ?? throw new ArgumentException("The registration has no ID.", nameof(registration));
    private readonly OwnRegistration _own = new(registration.ID);

    /// <summary>Until then the agent may have the registration of an earlier run, with other addresses.</summary>
    private volatile bool _hasRegistered;
    private volatile bool _hasLeft;

    /// <summary>The port that the registration should have, and the one that it was last sent with.</summary>
    private volatile int _port = registration.Port;
    private volatile int _registeredPort;

    /// <summary>Unless a listener has the registration's port, the gateway registers that of its first listener.</summary>
    public bool RegistersListenerPort { get; init; }

    internal override bool IsCheckedByAgent => registration.Check?.TTL is null;

    internal override async Task<ProxyFeed> ReadAsync(ConsulClient client, string? hash, TimeSpan wait, CancellationToken cancellationToken)
    {
        try
        {
            if (_hasRegistered && _registeredPort == _port)
            {
                return await ReadRegisteredAsync(client, _id, hash, wait, cancellationToken);
            }
        }
        catch (ConsulException failure) when (failure.StatusCode == 404 && !_hasLeft)
        {
            _hasRegistered = false;
        }

        // A predecessor keeps the check passing, so its port must stay until this gateway knows its listeners.
        if (RegistersListenerPort && _registeredPort == 0 && await _own.FindAsync(client, cancellationToken) is { Port: > 0 } earlier)
        {
            _port = earlier.Port;
        }

        await RegisterAsync(client, cancellationToken);
        _hasRegistered = true;
        return await ReadRegisteredAsync(client, _id, hash: null, wait, cancellationToken);
    }

    internal override ProxyConfig Compile(ProxyFeed feed)
    {
        ProxyConfig config = base.Compile(_own.WithOwnAddresses(feed));
        int[] ports = [.. from listener in config.Listeners where listener.IsInbound select ((IPEndPoint)listener.Address).Port];

        // A gateway that has left must not register again while it drains.
        if (RegistersListenerPort && ports.Length > 0 && !_hasLeft)
        {
            _port = ports.Contains(registration.Port) ? registration.Port : ports[0];
        }

        return config;
    }

    internal override async Task ReportStartAsync(AgentSession session, Func<string?> notReady, CancellationToken stop)
    {
        if (registration.Check is not { TTL: not null, CheckID: { } check })
        {
            return;
        }

        await new AgentWatch("check", session) { Interval = FailingInterval }.RunAsync(
            async (client, _, cancellationToken) =>
            {
                // A check that is not critical may be kept so by a working gateway with this ID, whose ports are the ones in use.
                if (_hasRegistered && await IsCriticalAsync(client, check, cancellationToken) && notReady() is { } reason)
                {
                    // This is not cancelled, so that it cannot arrive after the first heartbeat.
                    var update = new CheckUpdate { Status = HealthCheck.Critical, Output = reason };
                    await session.TrySendAsync("check", AgentApi.UpdateCheck(check, update));
                }
            },
            stop);
    }

    internal override async Task AnnounceAsync(AgentSession session, Func<CheckUpdate> health, CancellationToken stop)
    {
        var watch = new AgentWatch("registration", session) { Interval = HeartbeatInterval };
        await watch.RunAsync(
            async (client, isFresh, cancellationToken) =>
            {
                // The agent syncs a service with the token that registered it, and that token may have been replaced.
                if (isFresh)
                {
                    await RegisterAsync(client, cancellationToken);
                }

                if (registration.Check is { TTL: not null, CheckID: { } check })
                {
                    await SendHeartbeatAsync(watch, client, check, health(), cancellationToken);
                }
            },
            stop);
        _hasLeft = true;
        await _own.DeregisterAsync(session);
    }

    internal override async Task WithdrawAsync(AgentSession session)
    {
        if (!_hasRegistered || _hasLeft || registration.Check?.CheckID is not { } check)
        {
            return;
        }

        // If the check is not critical, a working gateway has this ID, and would lose its callers.
        bool isUnused = false;
        await session.TryAsync(
            "deregistration", async (client, cancellationToken) => isUnused = await IsCriticalAsync(client, check, cancellationToken));
        if (isUnused)
        {
            await _own.DeregisterAsync(session);
        }
    }

    private static async Task<bool> IsCriticalAsync(ConsulClient client, string check, CancellationToken cancellationToken)
    {
        using var checks = JsonDocument.Parse((await client.SendAsync(AgentApi.Raw("checks"), cancellationToken)).Value);
        return checks.RootElement.TryGetProperty(check, out JsonElement found) && found.Text("Status") == HealthCheck.Critical;
    }

    private async Task RegisterAsync(ConsulClient client, CancellationToken cancellationToken)
    {
        int port = _port;
        await client.SendAsync(AgentApi.RegisterService(_own.Mark(WithPort(port)), replaceExistingChecks: true), cancellationToken);
        _registeredPort = port;
    }

    /// <summary>A copy, because two watches register.</summary>
    private ServiceRegistration WithPort(int port) => new()
    {
        Kind = registration.Kind,
        ID = registration.ID,
        Name = registration.Name,
        Address = registration.Address,
        Port = port,
        TaggedAddresses = registration.TaggedAddresses?.ToDictionary(
            static tagged => tagged.Key,
            tagged => tagged.Key == "lan" ? new ServiceAddress { Address = tagged.Value.Address, Port = port } : tagged.Value,
            StringComparer.Ordinal),
        Proxy = registration.Proxy,
        Check = registration.Check,
    };
}
