using System.Text.Json;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Compilation;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Control;

/// <summary>Where one proxy's definition comes from.</summary>
public abstract class ProxySource
{
    /// <param name="hash">Blocks while the feed has this hash; null returns at once.</param>
    internal abstract Task<ProxyFeed> ReadAsync(ConsulClient client, string? hash, TimeSpan wait, CancellationToken cancellationToken);

    /// <inheritdoc cref="ConfigCompiler.Compile(ProxyFeed)"/>
    internal virtual ProxyConfig Compile(ProxyFeed feed) => ConfigCompiler.Compile(feed);

    /// <summary>Runs from when the proxy is ready until it begins to stop, for a proxy that registers itself.</summary>
    /// <param name="problem">What is wrong with the proxy at present; null if nothing is.</param>
    internal virtual Task AnnounceAsync(AgentSession session, Func<string?> problem, CancellationToken stop) => Task.CompletedTask;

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

    /// <summary>States this proxy's format version, so that the agent sends no field that the proxy would skip.</summary>
    private protected static async Task<ProxyFeed> FetchAsync(
        ConsulClient client, ConsulRequest<byte[]> request, CancellationToken cancellationToken)
    {
        request = ProxyApi.WithFormatVersion(request, (int)FormatVersions.Current);
        byte[] json = (await client.SendAsync(request, cancellationToken)).Value;
        return await OwnThread.RunAsync(() => MeshJson.Parse<ProxyFeed>(json));
    }
}

/// <summary>A sidecar or a gateway that is registered with the agent.</summary>
public sealed class RegisteredProxy(string id) : ProxySource
{
    internal override Task<ProxyFeed> ReadAsync(ConsulClient client, string? hash, TimeSpan wait, CancellationToken cancellationToken) =>
        FetchAsync(client, ProxyApi.Config(id, hash, wait), cancellationToken);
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
            [] => throw new ConsulException($"No sidecar proxy registered for {serviceId}"),
            _ => throw new ConsulException($"More than one sidecar proxy registered for {serviceId}.\n"
                + $"    Start proxy with -proxy-id and one of the following IDs: {string.Join(", ", ids)}"),
        };
    }

    internal override async Task<ProxyFeed> ReadAsync(
        ConsulClient client, string? hash, TimeSpan wait, CancellationToken cancellationToken) =>
        await new RegisteredProxy(_proxyId ?? await FindProxyIdAsync(client, cancellationToken))
            .ReadAsync(client, hash, wait, cancellationToken);
}
