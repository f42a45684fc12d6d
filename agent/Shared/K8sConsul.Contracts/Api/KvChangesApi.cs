using System.Globalization;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Contracts.Api;

/// <summary><c>/v1/kv-changes</c>, and the read that replaces it on agents that lack it.</summary>
internal static class KvChangesApi
{
    /// <summary>
    /// The result is null if the request is refused. Older agents and HashiCorp's respond with 404, and a reverse proxy that allows only
    /// the routes that it knows has a status of its own.
    /// </summary>
    /// <param name="prefix">Compared byte for byte, not by path.</param>
    /// <param name="cursor">Null asks for all keys.</param>
    /// <param name="limit">The most keys of a page.</param>
    /// <param name="options">Without a wait time, the request does not wait. It must have no index.</param>
    public static ConsulRequest<KvChanges?> Since(string prefix, string? cursor, int limit, QueryOptions options) =>
        new ConsulRequest<KvChanges?>("GET", "/v1/kv-changes/" + prefix, ReadChanges)
            .With("since", cursor)
            .With("limit", limit.ToString(CultureInfo.InvariantCulture))
            .With(options);

    /// <summary>The request of <see cref="KvApi.List"/>, with its result as one page.</summary>
    public static ConsulRequest<KvChanges?> Recurse(string prefix, QueryOptions options)
    {
        ConsulRequest<List<KvPair>> list = KvApi.List(prefix);
        return new ConsulRequest<KvChanges?>(list.Method, list.Path, Read).WithFlag("recurse").With(options);

        KvChanges Read(ConsulAnswer answer) => new(string.Empty, Full: true, More: false, list.Read(answer), Deleted: []);
    }

    private static KvChanges? ReadChanges(ConsulAnswer answer)
    {
        if (IsRefusal(answer))
        {
            return null;
        }

        if (answer.StatusCode != 200)
        {
            throw ConsulException.UnexpectedBareCode(answer.StatusCode, answer.BodyText);
        }

        KvChanges? changes = answer.ReadJson(KvChangesJsonContext.Default.KvChanges);
        changes?.SizeBytes = answer.Body.Length;
        return changes;
    }

    /// <summary>A web page is never Consul's response: a reverse proxy has no backend for the path, or has a default page.</summary>
    private static bool IsRefusal(ConsulAnswer answer) => answer.StatusCode switch
    {
        // A rate limit and a timeout say nothing about the route.
        429 or 504 => false,
        (>= 300 and < 500) or 501 => true,
        _ => answer.IsHtml,
    };
}
