using System.Buffers;
using System.Globalization;
using System.Text;
using K8sConsul.Acl;
using K8sConsul.Agent.Configuration;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Api.Memory;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Mesh;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Proxies;

/// <summary>
/// Many blocking reads of <c>/v1/health/connect</c> in one request. With a connection for each, a proxy with hundreds of upstreams would
/// exceed <c>limits.http_max_conns_per_client</c>.
/// </summary>
/// <param name="cluster">With views and the cache in front. It filters each read by the caller's token.</param>
internal sealed class ProxyHealthEndpoint(Func<RuntimeConfig> config, IClusterApi cluster, MemoryBudget memory, TimeProvider time)
{
    private const int TargetsMax = 4096;

    /// <summary>What the tasks and requests of one target hold while they wait.</summary>
    private const int TargetBytes = 3 * 1024;

    /// <summary>What a target holds while its request waits for memory.</summary>
    private const int ParsedTargetBytes = 512;

    private const string Connect = "/v1/health/connect/";
    private const string Plain = "/v1/health/service/";

    private readonly SentInstanceLists _sent = new();

    public IEnumerable<ApiRoute> Routes() =>
        [new("/v1/agent/connect/proxy-health", new ApiOperation("GET", ApiScope.Agent, Permission.AnyToken, ReadAsync))];

    /// <summary>The indexes are in the targets, so the port does not know that the request is a blocking query.</summary>
    private ValueTask<ApiResponse> ReadAsync(ApiRequest request, CancellationToken cancellationToken) =>
        request.Memory?.RunBlockingAsync(request, stop => WatchAllAsync(request, stop), cancellationToken)
        ?? WatchAllAsync(request, cancellationToken);

    private async ValueTask<ApiResponse> WatchAllAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        ApiQuery[] targets = [.. request.Query.All("target").Take(TargetsMax + 1).Select(Parse)];
        if (targets.Length is 0 or > TargetsMax)
        {
            throw ApiRefusedException.BadRequest($"Expected 1 to {TargetsMax} targets");
        }

        // Only a proxy that sends the reasons it knows is told why a target has no instances.
        string[]? absences = ForEachTarget(request, "absences", targets.Length);

        // Only a proxy that sends the hashes of its lists gets changes.
        string[]? hashes = ForEachTarget(request, "hashes", targets.Length);
        RequestPool watches = ProxyRights.AreGrantedBy(request.Authorizer) ? memory.ProxyWatches : memory.OtherWatches;
        long headBytes = Math.Max((request.Memory?.Bytes ?? 0) - HeadMemory.FreeBytes, 0);

        // The lease covers the URL. The filters of the targets are added to the same share when they are compiled.
        request.Memory?.SwitchTo(watches);
        long bytes = Math.Max(targets.Length * TargetBytes, headBytes);
        long heldBytes = Math.Max(targets.Length * ParsedTargetBytes, headBytes);
        using MemoryLease lease = await watches.AcquireAsync(bytes, heldBytes, cancellationToken).ConfigureAwait(false);
        var room = new ListRoom(memory.Reads.CapacityBytes / 4);
        using var deadline = new Deadline(LongPoll.WaitOf(request, config().Queries), time, cancellationToken);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token);
        Task<Outcome?>[] reads =
            [.. targets.Select((target, at) => WatchAsync(request, target, at, absences?[at], hashes?[at], room, stop.Token))];
        await FirstTask.WaitAsync(reads, CancellationToken.None).ConfigureAwait(false);
        await stop.CancelAsync().ConfigureAwait(false);
        Outcome?[] outcomes = await Task.WhenAll(reads).ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        ApiResponse response = ApiResponse.Json(request, json =>
        {
            json.BeginArray();
            json.Items(outcomes.OfType<Outcome>().SelectMany(static outcome => outcome.Pieces()), static (output, write) => write(output));
            json.EndArray();
        });
        response.Borrowed = response.IsComplete ? null : [.. outcomes.OfType<Outcome>().Select(static outcome => outcome.Body)];
        return response;
    }

    /// <param name="knownAbsence">Null if the proxy does not ask for reasons.</param>
    /// <param name="knownHash">Null if the proxy does not ask for changes.</param>
    /// <returns>Null if it had no result yet, or the response has no room for it. The proxy then asks for it again.</returns>
    private async Task<Outcome?> WatchAsync(
        ApiRequest request, ApiQuery target, int position, string? knownAbsence, string? knownHash, ListRoom room, CancellationToken stop)
    {
        bool listsGateways = target.Has("mesh-gateways");
        HealthRead instances = listsGateways
            ? new(MeshCatalogPaths.MeshGateways, Service: string.Empty, target["dc"])
            : new(target.Has("plain") ? Plain : Connect, target["service"], target["dc"], target["filter"]);
        instances = instances with { Peer = target["peer"] };
        try
        {
            for (bool hasWaited = false; ; hasWaited = true)
            {
                if (room.IsFull)
                {
                    return null;
                }

                List<HealthRead> reads = [];
                if (await ReadNewsAsync(reads, hasWaited).ConfigureAwait(false) is { } outcome)
                {
                    return room.TryTake(outcome.Body.Length) ? outcome : null;
                }

                await WaitForChangeAsync(request, reads, stop).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return null;
        }

        // A method of its own, so that no body is kept during the wait.
        async Task<Outcome?> ReadNewsAsync(List<HealthRead> reads, bool hasWaited)
        {
            // A blocking read would miss that the index has gone back since the last request, as it may after a restore.
            using ApiResponse present = await cluster.InvokeAsync(instances.ToRequest(request), stop).ConfigureAwait(false);
            reads.Add(instances with { Index = LongPoll.IndexOf(present) });
            string absence = knownAbsence is not null && !listsGateways && IsEmpty(present)
                ? await ExplainAsync(request, present, reads, stop).ConfigureAwait(false)
                : InstanceAbsence.None;
            bool isKnown = present.Status == 200
                && reads[0].Index.ToString(CultureInfo.InvariantCulture) == target["index"]
                && (knownAbsence is null || knownAbsence == absence);

            // Also without news, because a list that nobody asks for is forgotten.
            UInt128[]? earlier = knownHash is null ? null : _sent.Find(knownHash);

            // Returning after one wait leaves the pace to the proxy, even if a blocking read fails at once.
            if (isKnown && !hasWaited)
            {
                return null;
            }

            var whole = Outcome.Of(position, present, absence);
            return knownHash is null || present.Status != 200 ? whole : WithChanges(whole, earlier);
        }
    }

    /// <param name="earlier">The digests of the list that the proxy has. Null if they are unknown.</param>
    private Outcome WithChanges(Outcome whole, UInt128[]? earlier)
    {
        var list = InstanceList.Of(whole.Body);
        _sent.Add(list.Hash, list.Digests);
        return whole with { Hash = list.Hash, Changes = earlier is null ? null : list.ChangesSince(earlier) };
    }

    /// <returns>Null without the parameter.</returns>
    private static string[]? ForEachTarget(ApiRequest request, string parameter, int targets)
    {
        string[]? values = request.Query.Has(parameter) ? request.Query[parameter].Split('.') : null;
        return values is null || values.Length == targets
            ? values
            : throw ApiRefusedException.BadRequest($"Expected one of the {parameter} for each target");
    }

    /// <summary>Finds out why a list is empty, by widening the query until it has results.</summary>
    /// <param name="reads">Begins with the read of the empty list. Gets the other reads that the result depends on.</param>
    private async Task<string> ExplainAsync(ApiRequest request, ApiResponse empty, List<HealthRead> reads, CancellationToken stop)
    {
        HealthRead first = reads[0];
        if (HidesResults(empty) || !request.Authorizer.May(AclAccess.Read, AclResource.Service, first.Service))
        {
            return InstanceAbsence.NotVisible;
        }

        List<(HealthRead Read, string IfListed)> wider = [];
        if (first.Filter.Length > 0)
        {
            wider.Add((first with { Filter = string.Empty, Index = 0 }, InstanceAbsence.EmptySubset));
        }

        if (first.Route == Connect)
        {
            string ifPlain = first.Peer.Length > 0 ? InstanceAbsence.NoPeerGateway : InstanceAbsence.NoSidecar;
            wider.Add((new(Plain, first.Service, first.Datacenter) { Peer = first.Peer }, ifPlain));
        }

        foreach ((HealthRead read, string ifListed) in wider)
        {
            using ApiResponse response = await cluster.InvokeAsync(read.ToRequest(request), stop).ConfigureAwait(false);
            if (response.Status != 200)
            {
                return InstanceAbsence.None;
            }

            reads.Add(read with { Index = LongPoll.IndexOf(response) });
            if (!IsEmpty(response))
            {
                return ifListed;
            }

            if (HidesResults(response))
            {
                return InstanceAbsence.NotVisible;
            }
        }

        return first.Peer.Length > 0 ? InstanceAbsence.NotExported : InstanceAbsence.NoSuchService;
    }

    private async Task WaitForChangeAsync(ApiRequest request, List<HealthRead> reads, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task[] waits = [.. reads.Select(WaitAsync)];
        Task first = await FirstTask.WaitAsync(waits, CancellationToken.None).ConfigureAwait(false);
        await stop.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(waits).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first.ConfigureAwait(false);

        async Task WaitAsync(HealthRead read)
        {
            using ApiResponse changed = await cluster.InvokeAsync(read.ToRequest(request), stop.Token).ConfigureAwait(false);
        }
    }

    private static bool IsEmpty(ApiResponse response) => response.Status == 200 && response.Body.Span.Trim("[] \n"u8).IsEmpty;

    private static bool HidesResults(ApiResponse response) =>
        response.Headers.Any(static header => header is { Key: ApiResponse.FilteredByAclsHeader, Value: "true" });

    private static ApiQuery Parse(string text) =>
        ApiQuery.Parse(text) is { } target
        && (target["service"].Length > 0 || target.Has("mesh-gateways"))
        && target.Parameters.All(static parameter =>
            parameter.Key is "service" or "dc" or "peer" or "filter" or "index" or "plain" or "mesh-gateways")
            ? target
            : throw ApiRefusedException.BadRequest(
                "A target must be a query string with service or mesh-gateways, and optionally dc, peer, filter, index and plain");

    /// <summary>Bounds the lists of one response, since each target may have another filter. The first list always fits.</summary>
    private sealed class ListRoom(long bytesMax)
    {
        private long _usedBytes;

        public bool IsFull => Volatile.Read(ref _usedBytes) > bytesMax;

        public bool TryTake(int bytes)
        {
            long used = Interlocked.Add(ref _usedBytes, bytes);
            return used <= bytesMax || used == bytes;
        }
    }

    /// <param name="Index">The read waits for a later index. With zero it returns at once.</param>
    private sealed record HealthRead(string Route, string Service, string Datacenter, string Filter = "", ulong Index = 0)
    {
        public string Peer { get; init; } = string.Empty;

        public ApiRequest ToRequest(ApiRequest caller)
        {
            KeyValuePair<string, string>[] optional =
            [
                new("dc", Datacenter), new("peer", Peer), new("filter", Route == Connect ? InstanceFilters.OrTerminating(Filter) : Filter),
                new("index", Index == 0 ? string.Empty : Index.ToString(CultureInfo.InvariantCulture)),
            ];
            return new ApiRequest
            {
                Method = "GET",
                Path = Route + Service,
                Argument = Service,
                Query = ApiQuery.Of([.. optional.Where(static pair => pair.Value.Length > 0), new("cached", ""), new("stale", "")]),
                Token = caller.Token,
                Source = caller.Source,
                Memory = caller.Memory,
            };
        }
    }

    /// <param name="Body">A JSON array with status 200, and otherwise the text of the error.</param>
    private sealed record Outcome(int Target, int Status, ulong Index, ReadOnlyMemory<byte> Body, string Absence)
    {
        private const int PieceBytes = 8 * 1024;

        /// <summary>Of the whole list. Null unless the proxy asks for changes.</summary>
        public string? Hash { get; init; }

        /// <summary>If given, only the added instances are sent.</summary>
        public (IReadOnlyList<FeedSplice> Splices, IReadOnlyList<ReadOnlyMemory<byte>> Added)? Changes { get; init; }

        /// <summary>The body of a view or of the cache is not copied, since all sidecars of a node may be sent it at once.</summary>
        public static Outcome Of(int target, ApiResponse response, string absence) => new(
            target,
            response.Status,
            LongPoll.IndexOf(response),
            response is { Resource: null, FixedBody.IsEmpty: false } ? response.FixedBody : response.Body.ToArray(),
            absence);

        /// <summary>The steps that write it. Most of them run only while the response is sent.</summary>
        public IEnumerable<Action<GoJsonWriter>> Pieces()
        {
            yield return Begin;
            IReadOnlyList<ReadOnlyMemory<byte>> runs = Status != 200 ? [] : Changes?.Added ?? [Body.Trim(" \n"u8)[1..^1]];
            foreach ((int at, ReadOnlyMemory<byte> run) in runs.Index())
            {
                if (at > 0)
                {
                    yield return static json => json.Output.Write(","u8);
                }

                for (int start = 0; start < run.Length; start += PieceBytes)
                {
                    ReadOnlyMemory<byte> piece = run.Slice(start, Math.Min(PieceBytes, run.Length - start));
                    yield return json => json.Output.Write(piece.Span);
                }
            }

            yield return End;
        }

        private static void Write(GoJsonWriter json, IReadOnlyList<FeedSplice> splices)
        {
            json.BeginArray();
            foreach (FeedSplice splice in splices)
            {
                json.Value(GoJsonParser.Parse(MeshJson.Serialize(splice)));
            }

            json.EndArray();
        }

        private void Begin(GoJsonWriter json)
        {
            json.BeginObject();
            json.Name("Target"u8);
            json.Number(Target);
            json.Name("Status"u8);
            json.Number(Status);
            json.Name("Index"u8);
            json.Number(Index);
            if (Hash is not null)
            {
                json.Name("Hash"u8);
                json.String(Hash);
            }

            if (Changes is { } changes)
            {
                json.Name("Changes"u8);
                Write(json, changes.Splices);
            }

            if (Status == 200)
            {
                json.Name("Instances"u8);
                json.BeginArray();
            }
            else
            {
                json.Name("Error"u8);
                json.String(Encoding.UTF8.GetString(Body.Span));
            }
        }

        private void End(GoJsonWriter json)
        {
            if (Status == 200)
            {
                json.EndArray();
            }

            if (Absence != InstanceAbsence.None)
            {
                json.Name("Absence"u8);
                json.String(Absence);
            }

            json.EndObject();
        }
    }
}
