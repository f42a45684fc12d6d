using K8sConsul.Api;
using K8sConsul.Api.Filtering;
using K8sConsul.Api.Memory;

namespace K8sConsul.Agent.Caching;

/// <summary>Limits the memory of the cache's questions. An entry keeps its question after the request, so no share counts it.</summary>
internal static class LongQuestions
{
    /// <summary>This much of each question is not counted. The number of entries limits that part.</summary>
    private const int FreeBytes = 4 * 1024;

    /// <summary>A question that counts more is long. Long ones may fill only half of the limit.</summary>
    private const int ModerateBytesMax = 16 * 1024;

    /// <summary>A question that counts more is not cached.</summary>
    private const int BytesMax = 128 * 1024;

    /// <summary>A cheap test for the usual question, which counts nothing.</summary>
    public static bool IsFree(ApiRequest request) => !request.Query.Has("filter") && HeadSize.Of(request) <= FreeBytes;

    /// <summary>What the URL and the compiled filter count. The filter of a URL that is too long anyway is not parsed.</summary>
    public static long CountedBytes(ApiRequest request)
    {
        long bytes = HeadSize.Of(request) - FreeBytes;
        return bytes > BytesMax ? bytes : Math.Max(bytes + FilterSchemas.SizeOf(request), 0);
    }

    /// <param name="usedBytes">The sum of <see cref="CountedBytes"/> of all entries.</param>
    public static bool Fits(long bytes, long usedBytes, long limitBytes) =>
        bytes == 0 || (bytes <= BytesMax && usedBytes + bytes <= (bytes > ModerateBytesMax ? limitBytes / 2 : limitBytes));
}
