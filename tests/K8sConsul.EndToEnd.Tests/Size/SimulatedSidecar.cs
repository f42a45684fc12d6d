using K8sConsul.Contracts.Client;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Control;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.EndToEnd.Tests.Size;

/// <summary>The part of a sidecar that talks to its agent: the product's watcher, without listeners.</summary>
internal sealed class SimulatedSidecar : IAsyncDisposable
{
    private readonly ProxyRuntime _runtime = new(NullLogger.Instance, TimeProvider.System);
    private readonly CancellationTokenSource _stop = new();
    private readonly AgentSession _session;
    private readonly ServiceWatcher _watcher;
    private readonly Task _running;

    /// <summary>Null until the sidecar has its configuration and its certificate.</summary>
    private volatile ProxySnapshot? _snapshot;

    public SimulatedSidecar(string agentAddress, string id, string token)
    {
        _session = new AgentSession(new ConsulClientOptions { Address = agentAddress, Token = token }, login: null, _runtime);
        _watcher = new ServiceWatcher(new RegisteredProxy(id), _session, _runtime.Jobs, waits: true, snapshot => _snapshot = snapshot);
        _running = _watcher.RunAsync(_stop.Token);
    }

    /// <summary>Why its calls to the agent fail; null if they do not.</summary>
    public string? Error => _watcher.Error;

    /// <summary>Of all upstreams together.</summary>
    public int InstanceCount => _snapshot?.Instances.Values.Sum(static instances => instances.Count) ?? 0;

    public int UpstreamCount => _snapshot?.Config.Clusters.Queries.Count() ?? 0;

    public bool HasUpstream(string service) => _snapshot?.Config.Clusters.Queries.Any(query => query.Name == service) == true;

    public async ValueTask DisposeAsync()
    {
        await _stop.EndAsync(_running);
        await _session.DisposeAsync();
        await _runtime.DisposeAsync();
        _stop.Dispose();
    }
}
