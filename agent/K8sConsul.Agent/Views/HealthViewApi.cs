using System.Globalization;
using K8sConsul.Api;
using K8sConsul.Api.Filtering;
using K8sConsul.Go;
using K8sConsul.Server.Subscriptions;
using K8sConsul.State;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Views;

/// <summary>Serves <c>?cached</c> and stale blocking reads of <c>/v1/health/service</c> and <c>/v1/health/connect</c> from views.</summary>
/// <param name="next">Gets all other requests, invalid ones, and those without a usable view. All errors come from there.</param>
/// <param name="useCache"><c>http_config.use_cache</c>; without it <c>?cached</c> has no effect.</param>
/// <param name="jitter">Returns a random part of a duration.</param>
internal sealed class HealthViewApi(
    ViewStore views, IClusterApi next, bool useCache, Func<ReadLimits> limits, TimeProvider time, Func<TimeSpan, TimeSpan> jitter)
    : IClusterApi
{
    private const string ServicePath = "/v1/health/service/";
    private const string ConnectPath = "/v1/health/connect/";
    private const int JitterFraction = 16;

    public ValueTask<ApiResponse> InvokeAsync(ApiRequest request, CancellationToken cancellationToken) =>
        Parse(request) is { } read && views.Open(read.Topic, read.Service, request.Token) is { } view
            ? ReadAsync(request, read, view, cancellationToken)
            : next.InvokeAsync(request, cancellationToken);

    private HealthRead? Parse(ApiRequest request)
    {
        bool isConnect = request.Path.StartsWith(ConnectPath, StringComparison.Ordinal);
        string prefix = isConnect ? ConnectPath : ServicePath;
        if (request.Method != "GET"
            || request.Path.Length == prefix.Length
            || !request.Path.StartsWith(prefix, StringComparison.Ordinal)
            || !request.Query.Parameters.All(parameter => IsSupported(parameter.Key, parameter.Value, request.Source)))
        {
            return null;
        }

        try
        {
            ReadOptions options = ReadOptions.Parse(request);
            bool isCached = useCache && request.Query.Has("cached");
            if (!isCached && options is not { Consistency: Consistency.Stale, MinIndex: > 0 })
            {
                return null;
            }

            var filter = new InstanceFilter(request, isConnect ? [] : [.. request.Query.All("tag")]);
            return new HealthRead(
                isConnect ? Topics.ConnectHealth : Topics.ServiceHealth, request.Path[prefix.Length..], filter, options, isCached);
        }
        catch (ApiRefusedException)
        {
            return null;
        }
    }

    /// <summary>An allow list: a parameter that only servers implement, such as <c>near</c> or <c>peer</c>, must not be ignored.</summary>
    private static bool IsSupported(string name, string value, ApiSource source) => name switch
    {
        "cached" or "stale" or "max_stale" or "index" or "wait" or "pretty" or "token" => true,
        "tag" or "passing" or "filter" or "node-meta" => true,
        "dc" => value.Length == 0 || value == source.Datacenter,
        _ => false,
    };

    private async ValueTask<ApiResponse> ReadAsync(
        ApiRequest request, HealthRead read, View<HealthRecord> view, CancellationToken cancellationToken)
    {
        long started = time.GetTimestamp();
        TimeSpan wait = limits().WaitOf(request);
        wait += jitter(wait / JitterFraction);
        bool isHit = view.Current is not null;
        await views.WaitForSnapshotAsync(view, cancellationToken).ConfigureAwait(false);
        ViewSnapshot<HealthRecord>? seen = null;
        while (true)
        {
            Task changed = view.Changed.Next;
            TimeSpan left = TimerDelay.RoundUp(wait - time.GetElapsedTime(started));
            if (views.Read(view, out ViewFreshness freshness) is not { } snapshot)
            {
                return await next.InvokeAsync(WithWait(request, left), cancellationToken).ConfigureAwait(false);
            }

            if (left <= TimeSpan.Zero || EndsWait(read, seen, snapshot))
            {
                return read.IsCached || read.Options.Allows(freshness.Age)
                    ? Respond(request, read, snapshot, freshness, isHit && seen is null)
                    : await next.InvokeAsync(WithWait(request, TimeSpan.Zero), cancellationToken).ConfigureAwait(false);
            }

            seen = snapshot;
            await changed.WaitAsync(left, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <param name="seen">The snapshot at which the read last went to wait.</param>
    private static bool EndsWait(HealthRead read, ViewSnapshot<HealthRecord>? seen, ViewSnapshot<HealthRecord> current)
    {
        // A restore or an ACL change.
        if (seen is not null && (current.Index < seen.Index || (current.Index == seen.Index && current.Digest != seen.Digest)))
        {
            return true;
        }

        // As at a server, a caller that already has an empty result is not woken for another empty one.
        bool staysEmpty = seen is not null
            && seen.Index >= read.Options.MinIndex
            && !seen.Records.Any(read.Filter.Matches)
            && !current.Records.Any(read.Filter.Matches);
        return current.Index > read.Options.MinIndex && !staysEmpty;
    }

    private ApiResponse Respond(
        ApiRequest request, HealthRead read, ViewSnapshot<HealthRecord> snapshot, ViewFreshness freshness, bool isHit)
    {
        Func<ApiResponse> render = () => InstanceFilter.Render(request, read.Filter.Apply(snapshot.Records));
        ApiResponse response = snapshot.Bodies.GetOrRender(request, views.Bodies, render) is { } body
            ? new ApiResponse { ContentType = ApiResponse.JsonType, FixedBody = body }
            : render();
        string consistency = read.Options.Consistency == Consistency.Stale ? "stale" : "leader";
        var meta = new ReadMeta(snapshot.Index, freshness.KnownLeader, freshness.LastContact, consistency)
        {
            IsFilteredByAcls = snapshot.IsFilteredByAcls,
        };
        response.WithMeta(meta).WithHeader("X-Consul-Query-Backend", "streaming");
        if (!read.IsCached)
        {
            return response;
        }

        string age = ((long)freshness.LastContact.TotalSeconds).ToString(CultureInfo.InvariantCulture);
        return isHit ? response.WithHeader("X-Cache", "HIT").WithHeader("Age", age) : response.WithHeader("X-Cache", "MISS");
    }

    /// <summary>The request with the rest of its wait time. At least a millisecond, since zero means the default.</summary>
    private static ApiRequest WithWait(ApiRequest request, TimeSpan left) => new()
    {
        Method = request.Method,
        Path = request.Path,
        Argument = request.Argument,
        Query = ApiQuery.Of(
        [
            .. request.Query.Parameters.Where(static parameter => parameter.Key != "wait"),
            new("wait", GoDuration.Format(TimeSpan.FromMilliseconds(Math.Max(left.TotalMilliseconds, 1)))),
        ]),
        Token = request.Token,
        AcceptsStream = request.AcceptsStream,
        Pretty = request.Pretty,
        Source = request.Source,
        Headers = request.Headers,
        Memory = request.Memory,
    };

    private sealed record HealthRead(Topic<HealthRecord> Topic, string Service, InstanceFilter Filter, ReadOptions Options, bool IsCached);
}
