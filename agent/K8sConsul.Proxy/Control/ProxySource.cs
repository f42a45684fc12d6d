using System.Text.Json;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Compilation;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Timing;

namespace K8sConsul.Proxy.Control;

/// <summary>Where one proxy's definition comes from.</summary>
public abstract class ProxySource
{
    private const string ManagementPolicyId = "00000000-0000-0000-0000-000000000001";

    private protected static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(10);
    private protected static readonly TimeSpan FailingInterval = TimeSpan.FromSeconds(2);

    private readonly MeshCompilers _compilers = new();

    /// <summary>The last feed of a registration, as the agent sent it.</summary>
    private ProxyFeed? _known;

    /// <summary>Whether ACLs apply to the token. It is asked once, because a proxy that waits looks for its registration often.</summary>
    private bool? _isRestricted;

    /// <summary>Whether the proxy's check is one that the agent runs. A check with a TTL fails by itself when the token is lost.</summary>
    internal virtual bool IsCheckedByAgent => true;

    /// <param name="hash">Blocks while the feed has this hash; null returns at once.</param>
    internal abstract Task<ProxyFeed> ReadAsync(ConsulClient client, string? hash, TimeSpan wait, CancellationToken cancellationToken);

    /// <inheritdoc cref="ConfigCompiler.Compile(ProxyFeed)"/>
    internal virtual ProxyConfig Compile(ProxyFeed feed) => ConfigCompiler.Compile(feed, _compilers);

    /// <summary>Runs from when the proxy is ready until it begins to stop, for a proxy that registers itself.</summary>
    /// <param name="health">The present result of the proxy's check.</param>
    internal virtual Task AnnounceAsync(AgentSession session, Func<CheckUpdate> health, CancellationToken stop) => Task.CompletedTask;

    /// <summary>Runs until the proxy is ready for the first time, for a proxy that reports in its check why it is not.</summary>
    /// <param name="notReady">The present reason; null if the proxy has just become ready.</param>
    internal virtual Task ReportStartAsync(AgentSession session, Func<string?> notReady, CancellationToken stop) => Task.CompletedTask;

    /// <summary>Runs at the exit, for a proxy that registers itself before it is ready, and so may never announce itself.</summary>
    internal virtual Task WithdrawAsync(AgentSession session) => Task.CompletedTask;

    /// <summary>The feed of a proxy without a registration and without upstreams.</summary>
    internal static Task<ProxyFeed> ReadByNameAsync(
        ConsulClient client, string service, string? hash, TimeSpan wait, CancellationToken cancellationToken) =>
        FetchAsync(client, ProxyApi.Config(service, upstreams: [], hash, wait), cancellationToken);

    /// <summary>The feed of a gateway without a registration.</summary>
    internal static Task<ProxyFeed> ReadGatewayByNameAsync(
        ConsulClient client, FeedService gateway, string? hash, TimeSpan wait, CancellationToken cancellationToken) =>
        FetchAsync(client, ProxyApi.WithKind(ProxyApi.Config(gateway.Service, upstreams: [], hash, wait), gateway.Kind), cancellationToken);

    /// <summary>Updates a check with a TTL. A failing one is updated more often, so that it soon passes again.</summary>
    private protected static async Task SendHeartbeatAsync(
        AgentWatch watch, ConsulClient client, string check, CheckUpdate health, CancellationToken cancellationToken)
    {
        await client.SendAsync(AgentApi.UpdateCheck(check, health), cancellationToken);
        watch.Interval = health.Status == HealthCheck.Critical ? FailingInterval : HeartbeatInterval;
    }

    /// <summary>The agent leaves out of its list of services what the token may not read.</summary>
    /// <returns>The words to add to an error that says that no such proxy is registered; empty if ACLs cannot be the reason.</returns>
    private protected async Task<string> ExplainAbsenceAsync(ConsulClient client, CancellationToken cancellationToken)
    {
        try
        {
            if (_isRestricted is null)
            {
                AclToken? token = (await client.SendAsync(AclApi.OwnToken(new() { AllowStale = true }), cancellationToken)).Value;
                _isRestricted = token?.Policies?.Exists(static policy => policy.ID == ManagementPolicyId) != true;
            }
        }
        catch (ConsulException failure)
        {
            // The status 401 means "ACL support disabled".
            _isRestricted = failure.StatusCode != 401;
        }

        return _isRestricted.Value
            ? ", or ACLs hide it. The proxy needs a token with service:write on its service and service:read on its registration"
            : string.Empty;
    }

    /// <summary>Reads the feed of a registration. With the hash of the last one, it asks only for the changes.</summary>
    private protected async Task<ProxyFeed> ReadRegisteredAsync(
        ConsulClient client, string id, string? hash, TimeSpan wait, CancellationToken cancellationToken)
    {
        ProxyFeed? known = _known;
        ConsulRequest<byte[]> request = ProxyApi.Config(id, hash, wait);
        bool asksForChanges = hash is not null && hash == known?.Hash;
        byte[] json = await SendAsync(client, asksForChanges ? ProxyApi.WithChanges(request) : request, cancellationToken);
        _known = await LongWork.RunAsync(() => FeedReader.Read(json, known), CancellationToken.None);
        return _known;
    }

    private protected static async Task<ProxyFeed> FetchAsync(
        ConsulClient client, ConsulRequest<byte[]> request, CancellationToken cancellationToken)
    {
        byte[] json = await SendAsync(client, request, cancellationToken);
        return await LongWork.RunAsync(() => MeshJson.Parse<ProxyFeed>(json), CancellationToken.None);
    }

    /// <summary>States this proxy's format version, so that the agent sends no field that the proxy would skip.</summary>
    private static async Task<byte[]> SendAsync(ConsulClient client, ConsulRequest<byte[]> request, CancellationToken cancellationToken) =>
        (await client.SendAsync(ProxyApi.WithFormatVersion(request, (int)FormatVersions.Current), cancellationToken)).Value;
}

/// <summary>A sidecar or a gateway that is registered with the agent.</summary>
public sealed class RegisteredProxy(string id) : ProxySource
{
    internal override Task<ProxyFeed> ReadAsync(ConsulClient client, string? hash, TimeSpan wait, CancellationToken cancellationToken) =>
        ReadRegisteredAsync(client, id, hash, wait, cancellationToken);
}

/// <summary>The only sidecar of a service instance.</summary>
public sealed class SidecarOf(string serviceId) : ProxySource
{
    private string? _proxyId;

    /// <exception cref="ConsulException">The agent does not respond, or has not exactly one such sidecar.</exception>
    public async Task<string> FindProxyIdAsync(ConsulClient client, CancellationToken cancellationToken)
    {
        using var services = JsonDocument.Parse((await client.SendAsync(AgentApi.Raw("services"), cancellationToken)).Value);
        string[] ids =
        [
            .. from service in services.RootElement.EnumerateObject()
               where service.Value.Text("Kind") == "connect-proxy"
                   && string.Equals(
                       service.Value.Member("Proxy").Text("DestinationServiceID"), serviceId, StringComparison.OrdinalIgnoreCase)
               select service.Name,
        ];
        return _proxyId = ids switch
        {
            [string id] => id,
            [] => throw new ConsulException(
                $"No sidecar proxy registered for {serviceId}{await ExplainAbsenceAsync(client, cancellationToken)}"),
            _ => throw new ConsulException($"More than one sidecar proxy registered for {serviceId}.\n"
                + $"    Start proxy with -proxy-id and one of the following IDs: {string.Join(", ", ids)}"),
        };
    }

    internal override async Task<ProxyFeed> ReadAsync(
        ConsulClient client, string? hash, TimeSpan wait, CancellationToken cancellationToken) =>
        await ReadRegisteredAsync(client, _proxyId ?? await FindProxyIdAsync(client, cancellationToken), hash, wait, cancellationToken);
}
