using K8sConsul.Mesh;
using K8sConsul.Proxy.Compilation;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;

namespace K8sConsul.Proxy.Control;

/// <summary>Combines what a gateway has read from Kubernetes and from the agent, which arrive at different times. It does no I/O.</summary>
/// <param name="emptyFeed">Stands in for the agent's until that has arrived.</param>
internal sealed class SnapshotComposer(ProxyFeed emptyFeed, TimeProvider time)
{
    /// <summary>
    /// How long a model with a new mesh backend waits for the agent, while the last model is served. Without the wait, a route that moves
    /// to that backend would fail for a moment. Without its end, an agent that is down would hold up all changes.
    /// </summary>
    public static readonly TimeSpan ChangeDelayMax = TimeSpan.FromSeconds(3);

    /// <summary>
    /// How long a starting gateway waits for the agent before it is ready with its fixed endpoints alone. It must outlast a restart of the
    /// agent, which an upgrade replaces at the same time. A gateway that is ready too early takes requests from pods that can serve them.
    /// </summary>
    public static readonly TimeSpan StartDelayMax = TimeSpan.FromMinutes(1);

    private Compiled? _served;

    /// <summary>Since when the latest model has needed more than the feed has; null if it does not.</summary>
    private long? _uncoveredSince;
    private long? _startedAt;

    /// <summary>Once it is null, it stays so: a later delay is no reason to take a working gateway out of service.</summary>
    public string? NotReady { get; private set; } = "waiting for the ConfigMap";

    /// <summary>When <see cref="Compose"/> must be called although nothing has changed; null for never.</summary>
    public TimeSpan? NextDue { get; private set; }

    /// <param name="agent">Null until the agent has sent a feed and a certificate.</param>
    public ProxySnapshot Compose(GatewayInput input, AgentInput? agent)
    {
        bool isCovered = BackendSource.Covers(agent?.Feed, input.Model);
        _uncoveredSince = isCovered ? null : _uncoveredSince ?? time.GetTimestamp();
        _startedAt ??= time.GetTimestamp();
        NextDue = NotReady is null ? Left(_uncoveredSince, ChangeDelayMax) : null;
        if (_served is null || NextDue is null)
        {
            _served = Compile(input, agent?.Feed ?? emptyFeed);
        }

        GatewayModel model = _served.Input.Model;
        ProxySnapshot known = agent?.Snapshot ?? new ProxySnapshot(_served.Config, Credentials: null, []);
        ProxySnapshot snapshot = known with
        {
            Config = _served.Config,
            Instances = known.Instances.SetItems(BackendCompiler.FixedInstances(model)),
            ServesWithoutAgent =
                BackendSource.BackendsOf(model).Length == 0 || model.Backends.Any(static backend => backend.Kind == GatewayBackend.Fixed),
        };
        if (NotReady is not null)
        {
            bool isLoaded = isCovered && snapshot.Config.Clusters.All(cluster => snapshot.Instances.ContainsKey(cluster.Query));
            NextDue = isLoaded ? null : Left(_startedAt, StartDelayMax);
            NotReady = input.AwaitsSecret ? "waiting for the Secret" : NextDue is null ? null : "waiting for the agent";
        }

        return snapshot;
    }

    /// <returns>Null if the wait has not begun or is over.</returns>
    private TimeSpan? Left(long? since, TimeSpan limit) =>
        since is { } start && limit - time.GetElapsedTime(start) is { Ticks: > 0 } left ? left : null;

    /// <summary>Endpoints change far more often than routes, and need no new configuration.</summary>
    private Compiled Compile(GatewayInput input, ProxyFeed feed)
    {
        GatewayModel model = input.Model;
        byte[] shape = ReferenceEquals(model, _served?.Input.Model)
            ? _served.Shape
            : MeshJson.Serialize(model with { Backends = [.. model.Backends.Select(static backend => backend with { Endpoints = [] })] });
        ProxyConfig config = _served is { } last && ReferenceEquals(last.Feed, feed)
            && ReferenceEquals(last.Input.Certificates, input.Certificates) && last.Shape.AsSpan().SequenceEqual(shape)
                ? last.Config
                : ConfigCompiler.Compile(feed, model, input.Certificates);
        return new Compiled(input, feed, shape, config);
    }

    /// <param name="Shape">The model without its endpoints, as JSON.</param>
    private sealed record Compiled(GatewayInput Input, ProxyFeed Feed, byte[] Shape, ProxyConfig Config);
}
