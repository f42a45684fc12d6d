using System.Threading.RateLimiting;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Serving;

namespace K8sConsul.Proxy.Upstreams;

internal readonly record struct Pick(Cluster Cluster, Instance Instance);

/// <summary>Yields the instances to try for one request or connection, and tells the load balancer what the current one does.</summary>
/// <remarks>Only a mesh gateway is yielded twice.</remarks>
/// <param name="clusters">In failover order.</param>
internal sealed class InstancePicker(Cluster[] clusters, LoadBalancerConfig? balancing, ulong? hash) : IAttemptOwner, IDisposable
{
    /// <summary>Bounds the time that one request spends on a large cluster that is down.</summary>
    private const int AttemptsPerClusterMax = 8;

    /// <summary>Until a cluster has had this many attempts, its gateways are tried again. Each attempt may cross a WAN.</summary>
    private const int GatewayAttemptsMax = 4;

    private Pick? _current;
    private List<Instance>? _tried;
    private int[]? _attempts;
    private RateLimitLease? _permit;
    private RequestKind? _kind;

    public bool HasLimit => clusters is [{ Limiter: not null }, ..];

    /// <summary>Whether <see cref="NextAsync"/> has no list of instances to wait for.</summary>
    public bool IsLoaded => Array.TrueForAll(clusters, static cluster => cluster.IsLoaded);

    /// <summary>Takes a free place under the upstream's limit, if there is one and nobody waits for it.</summary>
    public bool TryAdmit()
    {
        _permit = clusters[0].Limiter!.AttemptAcquire();
        return _permit.IsAcquired;
    }

    /// <summary>Waits for room under the upstream's limit.</summary>
    /// <returns>False if its queue is full too.</returns>
    public async Task<bool> AdmitAsync(CancellationToken cancellationToken)
    {
        _permit = clusters is [{ Limiter: { } limiter }, ..] ? await limiter.AcquireAsync(1, cancellationToken) : null;
        if (_permit is { IsAcquired: false })
        {
            clusters[0].Metrics.Overflows.Inc();
            return false;
        }

        return true;
    }

    /// <param name="startOver">When all instances were tried, begin again.</param>
    public async ValueTask<Pick?> NextAsync(bool startOver, CancellationToken cancellationToken)
    {
        if (_current is var (previous, instance))
        {
            (_tried ??= []).Add(instance);
            (_attempts ??= new int[clusters.Length])[Array.IndexOf(clusters, previous)]++;
            Release();
        }

        // The second pass takes ejected instances and terminating pods: they are better than none.
        for (int i = 0; i < 2 * clusters.Length; i++)
        {
            (int pass, int index) = Math.DivRem(i, clusters.Length);
            Cluster cluster = clusters[index];
            if (pass == 0 && !cluster.IsLoaded)
            {
                await cluster.LoadAsync(cancellationToken);
            }

            if (pass == 0 && cluster.IsLastResort)
            {
                continue;
            }

            if (PickFrom(cluster, _attempts?[index] ?? 0, includeEjected: pass == 1) is { } picked)
            {
                return _current = new Pick(cluster, picked);
            }
        }

        (_tried, _attempts) = (null, null);
        return startOver ? await NextAsync(startOver: false, cancellationToken) : null;
    }

    /// <summary>Ends an attempt at the current instance.</summary>
    public void Report(Exchange exchange, in Outcome outcome)
    {
        (Cluster cluster, Instance instance) = _current!.Value;
        LoadBalancer<Instance> balancer = cluster.Balancer;
        switch (outcome.Result)
        {
            case CallResult.Answered:
                balancer.NoteAnswer(instance, balancer.HasSuspects ? CallOf(exchange) : null);
                break;
            case CallResult.Refused:
                balancer.NoteRefusal(instance);
                break;
            case CallResult.Failed:
                Call call = outcome.Kind == OutcomeKind.Unprocessed ? new Call(RequestKind.Any, exchange.AttemptAge) : CallOf(exchange);
                balancer.NoteFailure(instance, call, CauseOf(exchange, outcome), hasResponded: exchange.Response is not null);
                break;
        }

        exchange.EndAttempt();
    }

    public void NoteResponse(Exchange exchange, MessageHead response)
    {
        (Cluster cluster, Instance instance) = _current!.Value;
        bool hasSuspects = cluster.Balancer.HasSuspects;
        if ((hasSuspects || balancing is { Policy: LoadBalancerPolicies.PeakEwma }) && LocalReply.IsAnswer(response))
        {
            cluster.Balancer.NoteResponse(instance, hasSuspects ? CallOf(exchange) : new Call(RequestKind.Any, exchange.AttemptAge));
        }
    }

    public void NoteAbandoned(Exchange exchange)
    {
        (Cluster cluster, Instance instance) = _current!.Value;
        cluster.Balancer.NoteAbandoned(instance, CallOf(exchange));
    }

    /// <summary>A failover target uses the budget of the first one, because that has counted the request.</summary>
    public bool TryRetry()
    {
        if (clusters[0].RetryBudget?.TryRetry() == false)
        {
            clusters[0].Metrics.RefusedRetries.Inc();
            return false;
        }

        return true;
    }

    public void Dispose()
    {
        Release();
        _permit?.Dispose();
    }

    private static string CauseOf(Exchange exchange, in Outcome outcome) => outcome.Reply is { } reply
        ? reply.Cause ?? reply.Text
        : Serving.Outcomes.Describe(exchange.Response!.Status, exchange.GrpcStatus);

    private Call CallOf(Exchange exchange) => new(_kind ??= RequestKind.Of(exchange.Request), exchange.AttemptAge, hash);

    private Instance? PickFrom(Cluster cluster, int attempts, bool includeEjected)
    {
        Instance? picked = attempts < AttemptsPerClusterMax ? cluster.Balancer.Pick(balancing, hash, _tried, includeEjected) : null;
        if (picked is null && attempts is > 0 and < GatewayAttemptsMax)
        {
            picked = cluster.Balancer.Pick(balancing, hash, _tried!.FindAll(static tried => !tried.LeadsToOthers), includeEjected);
        }

        return picked;
    }

    private void Release()
    {
        _current?.Cluster.Balancer.Release(_current.Value.Instance);
        _current = null;
    }
}
