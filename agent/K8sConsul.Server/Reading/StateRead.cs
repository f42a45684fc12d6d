using K8sConsul.Api;

namespace K8sConsul.Server.Reading;

/// <summary>What an endpoint reads from the state, and how it responds.</summary>
public readonly record struct StateRead<T>(StateQuery<T> Query, Rendering<T> Render)
{
    /// <summary>
    /// Whether the query found nothing. A missing record has the index of its whole table, which unrelated writes raise. So a caller that
    /// is already waiting for a missing record gets a response only when the record exists or the wait times out.
    /// </summary>
    public Predicate<T>? IsAbsent { get; init; }

    /// <summary>Whether this endpoint sends <c>X-Consul-Effective-Consistency</c>.</summary>
    public bool TellsConsistency { get; init; }

    /// <summary>
    /// Whether equal blocking queries of one token share one run of <see cref="Query"/> and <see cref="Render"/>. Then neither may have a
    /// side effect, or depend on more of the <see cref="ApiRequest"/> than <see cref="SharedQueries.QueryKey"/> has.
    /// </summary>
    public bool IsShared { get; init; }

    /// <summary>Runs for each response, also for those that share a result.</summary>
    public Action<T>? OnResponse { get; init; }
}
