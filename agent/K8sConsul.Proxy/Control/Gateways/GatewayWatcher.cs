using K8sConsul.Mesh;
using K8sConsul.Outcomes;
using K8sConsul.Proxy.Context;
using K8sConsul.Timing;

namespace K8sConsul.Proxy.Control;

/// <summary>Runs the watches of an API gateway in a pod. The agent is first watched when a model has a backend from the catalog.</summary>
internal sealed class GatewayWatcher : IProxyWatcher
{
    private readonly ConfigMapGateway _gateway;
    private readonly ProxyRuntime _runtime;
    private readonly Action<ProxySnapshot> _publish;
    private readonly ModelReader _reader;
    private readonly BackendSource _backends;
    private readonly ServiceWatcher _agent;
    private readonly WakeSignal _changed = new();
    private volatile GatewayInput? _input;
    private volatile AgentInput? _fromAgent;
    private volatile string? _notReady = "waiting for the ConfigMap";

    public GatewayWatcher(ConfigMapGateway gateway, AgentSession session, JobBoard jobs, Action<ProxySnapshot> publish)
    {
        _gateway = gateway;
        _runtime = session.Runtime;
        _publish = publish;
        _reader = new ModelReader(gateway, _runtime, Take);
        _backends = new BackendSource(gateway.Service);
        _agent = new ServiceWatcher(_backends, session, jobs, waits: true, Take);
        jobs.Probe(JobKinds.ProxyConfig, () => KubernetesError, "Kubernetes");
    }

    /// <summary>A registered gateway has an agent, so it also reports while it needs nothing from that agent.</summary>
    public PartReport? Identity =>
        _gateway.ProxyId.Length > 0 ? new PartReport(ServiceKinds.ApiGateway, _gateway.Service, _gateway.ProxyId) : _agent.Identity;

    public string? Error => _agent.Error;

    public string? KubernetesError =>
        _reader.Error ?? (_input is null ? $"ConfigMap {_gateway.Namespace}/{_gateway.Name}: it has not arrived yet" : null);

    public string? NotReady => _notReady;

    public async Task RunAsync(CancellationToken stop)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task[] loops = [_reader.RunAsync(ended.Token), CombineAsync(ended.Token)];
        await FirstTask.WaitAsync(loops, CancellationToken.None);
        await ended.CancelAsync();
        try
        {
            await Task.WhenAll(loops);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // That is how the loops end.
        }
    }

    public void ReloadFiles() => _agent.ReloadFiles();

    private void Take(GatewayInput input)
    {
        _backends.Follow(input.Model);
        _input = input;
        _changed.Wake();
    }

    private void Take(ProxySnapshot snapshot)
    {
        _fromAgent = new AgentInput(_backends.Feed!, snapshot);
        _changed.Wake();
    }

    private async Task CombineAsync(CancellationToken stop)
    {
        await using var agentWatch = new KeyedTasks<string>(_runtime.Loops, "gateway backends", (_, token) => _agent.RunAsync(token));
        var composer = new SnapshotComposer(_backends.EmptyFeed, _runtime.Time);
        while (true)
        {
            await _changed.WaitAsync(composer.NextDue, _runtime.Time, stop);
            if (_input is not { } input)
            {
                continue;
            }

            if (BackendSource.BackendsOf(input.Model).Length > 0)
            {
                await agentWatch.SetAsync([_gateway.Service]);
            }

            try
            {
                await LongWork.RunAsync(() => _publish(composer.Compose(input, _fromAgent)), CancellationToken.None);
                _notReady = composer.NotReady;
            }
            catch (Exception failure)
            {
                // What was published before keeps serving, and the next change is tried again.
                _runtime.ReportBug(failure);
            }
        }
    }
}
