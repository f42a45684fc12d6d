using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Reading;
using K8sConsul.State;
using K8sConsul.Timing;

namespace K8sConsul.Server.Catalog;

/// <summary>
/// Caches encoded responses that list the instances of one service. A response is cached when it is requested for the second time, and is
/// reused until the service changes.
/// </summary>
public sealed class ResponseCache
{
    /// <summary>
    /// This limit and <see cref="BytesMax"/> are far above what the frequently requested services need. The cache is cleared when either is
    /// reached.
    /// </summary>
    private const int EntriesMax = 4096;
    private const long BytesMax = 16 * 1024 * 1024;

    /// <summary>Shorter bodies are not cached, because encoding them is as fast as looking them up.</summary>
    private const int BodyBytesMin = 512;

    /// <summary>Longer bodies are encoded for each request, while they are sent.</summary>
    private const int BodyBytesMax = 4 * 1024 * 1024;

    /// <summary>A body's buffer doubles up to twice its size, which leaves as much garbage.</summary>
    private const int EncodingBytesMax = 4 * BodyBytesMax;

    private static readonly TimeSpan _idleTime = TimeSpan.FromMinutes(1);

    private readonly StateReader _reader;
    private readonly MemoryBudget _budget;
    private readonly RecentMap<CacheKey, CacheEntry> _entries;
    private long _bytes;

    public ResponseCache(StateReader reader, MemoryBudget budget, TimeProvider time)
    {
        _reader = reader;
        _budget = budget;
        _entries = new(_idleTime, time) { Forgotten = (_, entry) => Interlocked.Add(ref _bytes, -(entry.Body?.Length ?? 0)) };
    }

    public long Bytes => Volatile.Read(ref _bytes);

    public void Clear()
    {
        _entries.Clear();
        Volatile.Write(ref _bytes, 0);
    }

    /// <returns>Null when the state has to be read.</returns>
    public ApiResponse? Find(ApiRequest request)
    {
        ReadOptions options = ReadOptions.Parse(request);
        (StateSnapshot state, ReadFreshness now) = _reader.TakeState();
        return options.MinIndex == 0
            && _entries.TryGetValue(CacheKey.Of(request), out CacheEntry? entry)
            && entry.Body is { } body
            && entry.Restores == state.Restores
            && entry.Index == state.ServiceFamilyIndex(request.Argument)
            ? new ApiResponse { ContentType = ApiResponse.JsonType, FixedBody = body }
                .WithMeta(StateReader.Meta(state, entry.Index, options, tellConsistency: true, now) with
                {
                    IsFilteredByAcls = entry.IsFilteredByAcls,
                })
            : null;
    }

    /// <summary>Records a response that was read from the state.</summary>
    public void Add(ApiRequest request, ApiResponse response)
    {
        // Each of the watchers that share a response would encode or copy its body here.
        if (response.Shared is not null)
        {
            return;
        }

        // Distances between nodes and config entries change without the service's index.
        if (response.Meta is not { } meta || response.TryGetBody(BodyBytesMin - 1, out _)
            || request.Query.Has("near") || request.Query.Has(CentralConfig.Parameter))
        {
            return;
        }

        // The key would keep a long URL alive after its request has ended.
        if (HeadSize.Of(request) > HeadMemory.FreeBytes)
        {
            return;
        }

        var key = CacheKey.Of(request);
        bool isRepeated = _entries.TryGetValue(key, out CacheEntry? former)
            && former.Index == meta.Index
            && former.Restores == meta.Restores;
        bool isTooLong = isRepeated && former!.IsTooLong;
        byte[]? body = null;
        if (isRepeated && !isTooLong)
        {
            bool isShort = response.TryGetBody(ResponseTransfer.OnePieceBytesMax, out _);
            using MemoryLease? lease = isShort ? null : _budget.TryAdmitOptionalRead(EncodingBytesMax);
            if (!isShort && lease is null)
            {
                return;
            }

            isTooLong = !response.TryGetBody(BodyBytesMax, out ReadOnlyMemory<byte> encoded);
            body = isTooLong ? null : encoded.ToArray();
        }

        long bytes = Interlocked.Add(ref _bytes, (body?.Length ?? 0) - (former?.Body?.Length ?? 0));
        if (bytes > BytesMax || _entries.Count >= EntriesMax)
        {
            Clear();
            Interlocked.Add(ref _bytes, body?.Length ?? 0);
        }

        _entries.Set(key, new CacheEntry(meta.Index, meta.Restores, meta.IsFilteredByAcls, body, isTooLong));
    }

    /// <summary>Everything that a response depends on, apart from the state.</summary>
    private readonly record struct CacheKey(string Path, ApiQuery Query, bool Pretty, bool WantsWanAddresses, Authorizer Authorizer)
    {
        public static CacheKey Of(ApiRequest request) =>
            new(request.Path, request.Query, request.Pretty, request.WantsWanAddresses, request.Authorizer);
    }

    /// <param name="Body">Null if the response has been requested only once, or is too long.</param>
    private sealed record CacheEntry(ulong Index, int Restores, bool IsFilteredByAcls, byte[]? Body, bool IsTooLong);
}
