using System.Globalization;
using System.Text;
using K8sConsul.Api;

namespace K8sConsul.Agent.Caching;

/// <summary>What makes two calls the same question, and the question itself.</summary>
internal static class CacheKey
{
    /// <summary>How a caller wants to be answered, which is no part of what it asks.</summary>
    private static bool IsManner(string parameter)
    {
        return parameter is "cached" or "index" or "wait" or "stale" or "max_stale" or "leader" or "consistent" or "pretty" or "token";
    }

    /// <summary>Two tokens never share a response, because they may not see the same.</summary>
    public static string Of(ApiRequest request) => Of(request, request.Token);

    /// <summary>For responses that are rendered from data which the caller's token is known to see.</summary>
    public static string OfQuestion(ApiRequest request) => Of(request, token: string.Empty);

    /// <remarks>
    /// Each part begins with its length. With separators, a caller could spell the key of another request, and fill its entry.
    /// </remarks>
    private static string Of(ApiRequest request, string token)
    {
        var key = new StringBuilder(request.Pretty ? "1" : "0");
        Append(token);
        Append(request.Path);
        foreach ((string name, string value) in Question(request).OrderBy(static parameter => parameter.Key, StringComparer.Ordinal))
        {
            Append(name);
            Append(value);
        }

        return key.ToString();

        void Append(string part) => key.Append(part.Length).Append(':').Append(part);
    }

    /// <summary>
    /// The call that the cache makes for all who ask this. Any server may answer it: an answer that is kept is no newer for having come
    /// from the leader.
    /// </summary>
    /// <param name="request">Of the first who asked.</param>
    /// <param name="index">To wait for one above it; 0 for an answer at once.</param>
    /// <param name="wait">How long.</param>
    public static ApiRequest ToFetch(ApiRequest request, ulong index, TimeSpan wait)
    {
        List<KeyValuePair<string, string>> query = [.. Question(request), new("stale", string.Empty)];
        if (index > 0)
        {
            query.Add(new("index", index.ToString(CultureInfo.InvariantCulture)));
            query.Add(new("wait", string.Create(CultureInfo.InvariantCulture, $"{(long)wait.TotalMilliseconds}ms")));
        }

        return new ApiRequest
        {
            Method = request.Method,
            Path = request.Path,
            Argument = request.Argument,
            Query = ApiQuery.Of(query),
            Token = request.Token,
            Pretty = request.Pretty,
            Source = request.Source,
        };
    }

    private static IEnumerable<KeyValuePair<string, string>> Question(ApiRequest request)
    {
        return request.Query.Parameters.Where(static parameter => !IsManner(parameter.Key));
    }
}
