using System.Globalization;
using K8sConsul.Acl;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Hosting;
using K8sConsul.Api;
using K8sConsul.Loops;
using K8sConsul.Metrics;
using K8sConsul.Outcomes;
using K8sConsul.Server.Certificates;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Certificates;

/// <summary><c>/v1/agent/connect/ca/roots</c> and <c>/v1/agent/connect/ca/leaf/:service</c>, served from this agent's memory.</summary>
internal sealed class MeshCertificates : IAgentPart
{
    private readonly IClusterApi _cluster;
    private readonly ApiSource _source;
    private readonly Func<RuntimeConfig> _config;
    private readonly TimeProvider _time;
    private readonly CaWatch _watch;
    private readonly LoopPart _watching;
    private readonly LeafCache _leaves;

    public MeshCertificates(
        IClusterApi cluster,
        ApiSource source,
        Func<RuntimeConfig> config,
        MetricsRegistry metrics,
        JobBoard jobs,
        LoopOwner loops,
        TimeProvider time,
        ILogger logger)
    {
        _cluster = cluster;
        _source = source;
        _config = config;
        _time = time;
        _watch = new CaWatch(cluster.InvokeAsync, source, time, Random.Shared.NextDouble, logger)
        {
            Job = jobs.Job(JobKinds.Leaf, "CA roots"),
        };
        _watching = new LoopPart(loops, new Loop("CA roots", _watch.RunAsync));
        _leaves = new LeafCache(_watch, cluster.InvokeAsync, source, time, Random.Shared.NextDouble, logger)
        {
            RotationSpread = config().Mesh.RotationSpread,
            Job = jobs.Job(JobKinds.Leaf),
        };
        metrics.Gauge("mesh.leaf.expiry", () => (float?)(_leaves.EarliestExpiry - time.GetUtcNow())?.TotalSeconds);
    }

    public string Name => "mesh certificates";

    public IEnumerable<ApiRoute> Routes()
    {
        var writesService = Permission.To(AclAccess.Write, AclResource.Service, static request => request.Argument);
        yield return new ApiRoute("/v1/agent/connect/ca/roots", new ApiOperation("GET", ApiScope.Agent, Permission.Open, RootsAsync));
        yield return new ApiRoute("/v1/agent/connect/ca/leaf/", new ApiOperation("GET", ApiScope.Agent, writesService, LeafAsync));
    }

    /// <exception cref="ApiRefusedException">The agent has never received the CA, and cannot get it now.</exception>
    public async ValueTask<string> TrustDomainAsync(CancellationToken cancellationToken) =>
        (await _watch.GetAsync(cancellationToken).ConfigureAwait(false)).Status.TrustDomain;

    public Task StartAsync(CancellationToken cancellationToken) => _watching.StartAsync(cancellationToken);

    public async Task StopAsync()
    {
        await _leaves.DisposeAsync().ConfigureAwait(false);
        await _watching.StopAsync().ConfigureAwait(false);
    }

    private async ValueTask<ApiResponse> RootsAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        var options = ReadOptions.Parse(request);
        if (IsForOtherDatacenter(request) || request.Query.Has("pem"))
        {
            return await _cluster.InvokeAsync(request, cancellationToken).ConfigureAwait(false);
        }

        request.BeginWait(_time);
        CaVersion? cached = _watch.Current;
        CaVersion ca;
        try
        {
            ca = await _watch.GetAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (ApiRefusedException)
        {
            // Servers without a mesh CA may still have the root of auto_encrypt. If not, they say why.
            return await _cluster.InvokeAsync(request, cancellationToken).ConfigureAwait(false);
        }

        if (ca.Status.RootsIndex <= options.MinIndex)
        {
            // Any change ends the wait: a restore can lower the index.
            using var deadline = new Deadline(Limits().WaitOf(request), _time, cancellationToken);
            CaStatus first = ca.Status;
            while ((ca.Status.RootsIndex, ca.Status.ClusterId) == (first.RootsIndex, first.ClusterId)
                && !deadline.Token.IsCancellationRequested)
            {
                await ca.Replaced.WaitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                ca = await _watch.GetAsync(cancellationToken).ConfigureAwait(false);
            }

            cancellationToken.ThrowIfCancellationRequested();
        }

        TimeSpan age = _watch.Age;
        ApiResponse response = ApiResponse.Json(request, json => CaRootsJson.Write(json, ca.Status.ClusterId, ca.Status.Roots))
            .WithMeta(new ReadMeta(ca.Status.RootsIndex, KnownLeader: age == TimeSpan.Zero, TimeSpan.Zero, Consistency: null));
        return WithCacheHeaders(response, ReferenceEquals(ca, cached), age);
    }

    private async ValueTask<ApiResponse> LeafAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        var options = ReadOptions.Parse(request);
        CaRpc.ValidateServiceName(request.Argument);
        if (IsForOtherDatacenter(request))
        {
            throw ApiRefusedException.BadRequest("an agent serves leaves only for its own datacenter");
        }

        (Leaf leaf, bool isHit) = await _leaves
            .GetAsync(request.Argument, request.Token, options.MinIndex, Limits().WaitOf(request), cancellationToken)
            .ConfigureAwait(false);
        ApiResponse response = ApiResponse.Json(request, leaf.Write)
            .WithHeader("X-Consul-Index", leaf.Index.ToString(CultureInfo.InvariantCulture));
        return WithCacheHeaders(response, isHit, _watch.Age);
    }

    private bool IsForOtherDatacenter(ApiRequest request) =>
        request.Query["dc"] is { Length: > 0 } name && name != _source.Datacenter;

    private ReadLimits Limits() => new(_config().Queries.DefaultQueryTime, _config().Queries.MaxQueryTime);

    private static ApiResponse WithCacheHeaders(ApiResponse response, bool isHit, TimeSpan age) => isHit
        ? response.WithHeader("X-Cache", "HIT").WithHeader("Age", ((long)age.TotalSeconds).ToString(CultureInfo.InvariantCulture))
        : response.WithHeader("X-Cache", "MISS");
}
