using System.Text.Json;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Telemetry;

namespace K8sConsul.Proxy.Control;

/// <param name="Instances">Null if the agent answered the query with an error.</param>
/// <param name="Absence">The reason to give if the query is left without instances.</param>
internal sealed record InstanceUpdate(IReadOnlyList<CatalogInstance>? Instances, NoInstanceReason Absence);

/// <summary>Watches all upstream services in one blocking query, and polls prepared queries, which cannot block.</summary>
internal sealed class InstanceWatcher : IAsyncDisposable
{
    /// <summary>The agent takes 4,096. A mesh gateway can need more.</summary>
    private const int TargetsPerRequestMax = 1024;

    private const string HealthWatch = "upstream instances";

    private static readonly TimeSpan _pollInterval = TimeSpan.FromSeconds(2);

    private readonly AgentSession _session;
    private readonly JobBoard _jobs;
    private readonly Action<InstanceQuery, InstanceUpdate> _publish;
    private readonly KeyedTasks<InstanceQuery[]> _health;
    private readonly KeyedTasks<InstanceQuery> _preparedQueries;
    private InstanceQuery[] _services = [];
    private IReadOnlySet<InstanceQuery> _queries = new HashSet<InstanceQuery>();

    public InstanceWatcher(AgentSession session, JobBoard jobs, Action<InstanceQuery, InstanceUpdate> publish)
    {
        _session = session;
        _jobs = jobs;
        _publish = publish;
        _health = new(WatchHealthAsync);
        _preparedQueries = new(PollAsync);
    }

    public async Task SetAsync(IReadOnlySet<InstanceQuery> queries)
    {
        HashSet<InstanceQuery> services = [.. queries.Where(static query => !query.IsPreparedQuery)];
        if (!services.SetEquals(_services))
        {
            _services = [.. services];
            await _health.SetAsync([.. _services.Chunk(TargetsPerRequestMax)]);
        }

        await _preparedQueries.SetAsync([.. queries.Except(services)]);
        foreach (InstanceQuery ended in _queries.Except(queries))
        {
            Record(ended, error: null);
        }

        if (services.Count == 0)
        {
            _jobs.Remove(JobKinds.ProxyConfig, HealthWatch);
        }

        _queries = queries;
    }

    public async ValueTask DisposeAsync()
    {
        await _health.DisposeAsync();
        await _preparedQueries.DisposeAsync();
    }

    private Task WatchHealthAsync(InstanceQuery[] queries, CancellationToken stop)
    {
        TimeProvider time = _session.Runtime.Time;
        Target[] all = [];
        return new AgentWatch(HealthWatch, _session) { Job = _jobs.Job(JobKinds.ProxyConfig, HealthWatch) }.RunAsync(
            async (client, isFresh, cancellationToken) =>
            {
                all = isFresh ? [.. queries.Select(static query => new Target(query))] : all;

                // A failing target would end every request at once, so it is left out for a while.
                Target[] due = Array.FindAll(all, target => target.Error is null || time.GetElapsedTime(target.FailedAt) >= _pollInterval);
                if (due.Length == 0)
                {
                    await Task.Delay(_pollInterval, time, cancellationToken);
                    return;
                }

                ConsulRequest<byte[]> request = ProxyApi.HealthOf(
                    due.Select(static target => target.ToRequest()), due.Length < all.Length ? _pollInterval : _session.WaitTime);
                request = ProxyApi.WithAbsences(request, due.Select(static target => target.Absence));
                using var results = JsonDocument.Parse((await client.SendAsync(request, cancellationToken)).Value);
                foreach (JsonElement result in results.RootElement.EnumerateArray())
                {
                    Apply(due[result.GetProperty("Target").GetInt32()], result);
                }
            },
            stop);
    }

    private void Apply(Target target, JsonElement result)
    {
        InstanceQuery query = target.Query;
        if (result.GetProperty("Status").GetInt32() == 200)
        {
            (target.Index, target.Error) = (Math.Max(result.GetProperty("Index").GetUInt64(), 1), null);
            target.Absence = result.Text("Absence") ?? InstanceAbsence.None;
            List<CatalogInstance> instances = query.ListsMeshGateways || query.Peer.Length > 0
                ? CatalogReader.Gateways(result.Member("Instances"), query)
                : CatalogReader.Instances(result.Member("Instances"), query.Name, query.Datacenter);
            Record(query, error: null);
            _publish(query, new InstanceUpdate(instances, NoInstanceReason.OfAbsence(target.Absence, query)));
            return;
        }

        string error = result.Text("Error") ?? string.Empty;
        if (error != target.Error)
        {
            string place = query.Peer.Length > 0 ? $"the peer {query.Peer}" : query.Datacenter;
            _session.Runtime.Logger.AgentCallFailed($"instances of {query.Name} in {place}", error);
        }

        (target.Index, target.Error, target.FailedAt) = (0, error, _session.Runtime.Time.GetTimestamp());
        Record(query, error);
        _publish(query, new InstanceUpdate(Instances: null, NoInstanceReason.OfLookupError(error)));
    }

    /// <summary>A query has a job only while it fails, because a mesh gateway can have thousands.</summary>
    private void Record(InstanceQuery query, string? error)
    {
        string name = CallCounters.NameOf(query.Name, query.Peer.Length > 0 ? query.Peer : query.Datacenter);
        string subject = query.Filter.Length > 0 ? $"instances of {name} where {query.Filter}" : $"instances of {name}";
        if (error is null)
        {
            _jobs.Remove(JobKinds.ProxyConfig, subject);
        }
        else
        {
            _jobs.Job(JobKinds.ProxyConfig, subject, query.Name).Failed(error);
        }
    }

    private Task PollAsync(InstanceQuery query, CancellationToken stop) =>
        new AgentWatch($"prepared query {query.Name}", _session) { Interval = _pollInterval }.RunAsync(
            async (client, _, cancellationToken) =>
            {
                try
                {
                    byte[] body = (await client.SendAsync(ProxyApi.ExecuteQuery(query.Name, query.Datacenter), cancellationToken)).Value;
                    using var result = JsonDocument.Parse(body);
                    JsonElement root = result.RootElement;
                    List<CatalogInstance> instances =
                        CatalogReader.Instances(root.Member("Nodes"), root.Text("Service") ?? "", root.Text("Datacenter") ?? "");
                    Record(query, error: null);
                    _publish(query, new InstanceUpdate(instances, NoInstanceReason.NoQueryResult));
                }
                catch (ConsulException failure) when (failure.StatusCode != 0)
                {
                    InstanceUpdate update = failure.StatusCode == 404
                        ? new([], NoInstanceReason.NoSuchQuery)
                        : new(Instances: null, NoInstanceReason.OfLookupError(failure.Body));

                    // Like a service that does not exist, a missing query fails only the calls to it.
                    Record(query, update.Instances is null ? failure.Body : null);
                    _publish(query, update);
                    throw;
                }
            },
            stop);

    private sealed class Target(InstanceQuery query)
    {
        public InstanceQuery Query => query;

        public ulong Index { get; set; }

        public string Absence { get; set; } = InstanceAbsence.None;

        public string? Error { get; set; }

        public long FailedAt { get; set; }

        public ProxyHealthTarget ToRequest() => new()
        {
            Service = query.Name,
            Datacenter = query.Datacenter,
            Peer = query.Peer,
            Filter = query.Filter,
            Index = Index,
            IsPlain = query.IsPlain,
            ListsMeshGateways = query.ListsMeshGateways,
        };
    }
}
