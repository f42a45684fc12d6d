using System.Runtime.InteropServices;
using System.Text.Json;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Loops;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Telemetry;

namespace K8sConsul.Proxy.Control;

/// <param name="Instances">Null if the agent answered the query with an error.</param>
/// <param name="Absence">The reason to give if the query is left without instances.</param>
internal sealed record InstanceUpdate(InstanceQuery Query, IReadOnlyList<CatalogInstance>? Instances, NoInstanceReason Absence);

/// <summary>Watches many upstream services in each blocking query, and polls prepared queries, which cannot block.</summary>
/// <remarks>A service stays in its batch and keeps its index, so a change repeats one request, and reads only what is new.</remarks>
internal sealed class InstanceWatcher : IAsyncDisposable
{
    /// <summary>Each change makes the agent check all targets of its request. Each request holds a connection.</summary>
    public const int TargetsPerRequestMax = 256;

    private const string HealthWatch = "upstream instances";

    private static readonly TimeSpan _pollInterval = TimeSpan.FromSeconds(2);

    private readonly AgentSession _session;
    private readonly JobBoard _jobs;
    private readonly Action<IReadOnlyList<InstanceUpdate>> _publish;
    private readonly KeyedTasks<Target[]> _health;
    private readonly KeyedTasks<InstanceQuery> _preparedQueries;
    private readonly HashSet<InstanceQuery> _polled = [];

    /// <summary>None is empty. A batch that changes is replaced by a new array, which restarts its task.</summary>
    private readonly List<Target[]> _batches = [];

    public InstanceWatcher(AgentSession session, JobBoard jobs, Action<IReadOnlyList<InstanceUpdate>> publish)
    {
        _session = session;
        _jobs = jobs;
        _publish = publish;
        _health = new(session.Runtime.Loops, "instance health", WatchHealthAsync);
        _preparedQueries = new(session.Runtime.Loops, "prepared query", PollAsync);
    }

    /// <param name="added">Queries that are not watched.</param>
    /// <param name="removed">Queries that are watched.</param>
    public async Task ChangeAsync(IReadOnlyList<InstanceQuery> added, IReadOnlyList<InstanceQuery> removed)
    {
        RemoveTargets([.. removed]);
        AddTargets([.. added.Where(static query => !query.IsPreparedQuery).Select(static query => new Target(query))]);
        await _health.SetAsync(_batches);

        _polled.ExceptWith(removed);
        _polled.UnionWith(added.Where(static query => query.IsPreparedQuery));
        await _preparedQueries.SetAsync(_polled);
        foreach (InstanceQuery ended in removed)
        {
            Record(ended, error: null);
        }

        if (_batches.Count == 0)
        {
            _jobs.Remove(JobKinds.ProxyConfig, HealthWatch);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _health.DisposeAsync();
        await _preparedQueries.DisposeAsync();
    }

    private void RemoveTargets(HashSet<InstanceQuery> removed)
    {
        Predicate<Target> stays = target => !removed.Contains(target.Query);
        for (int i = 0; i < _batches.Count && removed.Count > 0; i++)
        {
            if (!Array.TrueForAll(_batches[i], stays))
            {
                _batches[i] = Array.FindAll(_batches[i], stays);
            }
        }

        _batches.RemoveAll(static batch => batch.Length == 0);
    }

    private void AddTargets(Target[] added)
    {
        int placed = 0;
        for (int i = 0; i < _batches.Count; i++)
        {
            int count = Math.Min(TargetsPerRequestMax - _batches[i].Length, added.Length - placed);
            if (count > 0)
            {
                _batches[i] = [.. _batches[i], .. added.AsSpan(placed, count)];
                placed += count;
            }
        }

        _batches.AddRange(added.Skip(placed).Chunk(TargetsPerRequestMax));
    }

    private async Task WatchHealthAsync(Target[] all, CancellationToken stop)
    {
        TimeProvider time = _session.Runtime.Time;
        var watch = new AgentWatch(HealthWatch, _session) { Job = _jobs.Job(JobKinds.ProxyConfig, HealthWatch) };
        bool isFirst = true;
        await watch.RunAsync(
            async (client, isFresh, cancellationToken) =>
            {
                // The first request continues the last task of the batch, which has reset the targets if it was failing.
                // Another token may see other instances at the same index.
                foreach (Target outdated in all.Where(target => (isFresh && !isFirst) || target.Token != client.Token))
                {
                    outdated.Reset();
                    outdated.Token = client.Token;
                }

                isFirst = false;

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
                request = ProxyApi.WithHashes(request, due.Select(static target => target.Hash));
                using var results = JsonDocument.Parse((await client.SendAsync(request, cancellationToken)).Value);
                InstanceUpdate[] updates =
                [
                    .. results.RootElement.EnumerateArray()
                        .Select(one => ApplyAlone(due[one.GetProperty("Target").GetInt32()], one, cancellationToken)),
                ];
                if (updates.Length > 0)
                {
                    _publish(updates);
                }
            },
            stop);
        if (watch.Error is not null)
        {
            Array.ForEach(all, static target => target.Reset());
        }
    }

    /// <summary>An unreadable result is a failure of its target. The other targets of the request get their instances.</summary>
    private InstanceUpdate ApplyAlone(Target target, JsonElement result, CancellationToken cancellationToken)
    {
        // Changes that do not fit the last list fail the request instead, which is then repeated for whole lists.
        bool isWholeList = target.Hash.Length == 0;
        try
        {
            return Apply(target, result);
        }
        catch (Exception failure) when (isWholeList && ItemGuard.CanConfine(failure, cancellationToken))
        {
            string error = $"its instances cannot be read: {failure.GetType().Name}";
            string? previous = target.Error;
            if (error != previous)
            {
                new ItemGuard(_session.Runtime.Logger, "upstream").Report(target.Query.Name, failure);
            }

            // Fail logs only an error that differs from the previous one.
            target.Reset();
            target.Error = previous;
            return Fail(target, error);
        }
    }

    private InstanceUpdate Apply(Target target, JsonElement result)
    {
        InstanceQuery query = target.Query;
        if (result.GetProperty("Status").GetInt32() == 200)
        {
            ulong index = Math.Max(result.GetProperty("Index").GetUInt64(), 1);
            target.Absence = result.Text("Absence") ?? InstanceAbsence.None;
            List<CatalogInstance> instances = target.ReadInstances(result);
            (target.Index, target.Error) = (index, null);
            Record(query, error: null);
            return new InstanceUpdate(query, instances, NoInstanceReason.OfAbsence(target.Absence, query));
        }

        return Fail(target, result.Text("Error") ?? string.Empty);
    }

    private InstanceUpdate Fail(Target target, string error)
    {
        InstanceQuery query = target.Query;
        if (error != target.Error)
        {
            string place = query.Peer.Length > 0 ? $"the peer {query.Peer}" : query.Datacenter;
            _session.Runtime.Logger.AgentCallFailed($"instances of {query.Name} in {place}", error);
        }

        (target.Index, target.Error, target.FailedAt) = (0, error, _session.Runtime.Time.GetTimestamp());
        Record(query, error);
        return new InstanceUpdate(query, Instances: null, NoInstanceReason.OfLookupError(error));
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
                    _publish([new InstanceUpdate(query, instances, NoInstanceReason.NoQueryResult)]);
                }
                catch (ConsulException failure) when (failure.StatusCode != 0)
                {
                    InstanceUpdate update = failure.StatusCode == 404
                        ? new(query, [], NoInstanceReason.NoSuchQuery)
                        : new(query, Instances: null, NoInstanceReason.OfLookupError(failure.Body));

                    // Like a service that does not exist, a missing query fails only the calls to it.
                    Record(query, update.Instances is null ? failure.Body : null);
                    _publish([update]);
                    throw;
                }
            },
            stop);

    private sealed class Target(InstanceQuery query)
    {
        private IReadOnlyList<CatalogInstance?> _entries = [];

        public InstanceQuery Query => query;

        public ulong Index { get; set; }

        /// <summary>The token that <see cref="Index"/> was read with.</summary>
        public string? Token { get; set; }

        /// <summary>The agent's name for the last list. Empty if there is none, as from an agent before 2.3.</summary>
        public string Hash { get; private set; } = string.Empty;

        public string Absence { get; set; } = InstanceAbsence.None;

        public string? Error { get; set; }

        public long FailedAt { get; set; }

        public void Reset()
        {
            Index = 0;
            Absence = InstanceAbsence.None;
            Error = null;
            Hash = string.Empty;
            _entries = [];
        }

        /// <exception cref="MeshFormatException">The result has changes that do not fit the last list.</exception>
        public List<CatalogInstance> ReadInstances(JsonElement result)
        {
            IReadOnlyList<CatalogInstance?> entries = CatalogReader.Entries(result.Member("Instances"), query);
            if (result.Member("Changes") is { ValueKind: JsonValueKind.Array } changes)
            {
                IEnumerable<FeedSplice> splices =
                    changes.EnumerateArray().Select(static splice => MeshJson.Parse<FeedSplice>(JsonMarshal.GetRawUtf8Value(splice)));
                entries = FeedChanges.Splice(_entries, [.. splices], entries);
            }

            _entries = entries;
            Hash = result.Text("Hash") ?? string.Empty;
            return [.. entries.OfType<CatalogInstance>()];
        }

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
