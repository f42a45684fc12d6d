using K8sConsul.Acl;
using K8sConsul.Api;

namespace K8sConsul.Server.Reading;

/// <summary>Finds the <see cref="BlockingQuery{T}"/> that equal requests share. It exists while one of them waits. Thread-safe.</summary>
internal sealed class SharedQueries
{
    private readonly Lock _gate = new();
    private readonly Dictionary<QueryKey, Group> _groups = [];

    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _groups.Count;
            }
        }
    }

    /// <summary>Each call must be followed by one <see cref="Leave"/>.</summary>
    /// <param name="create">Makes the query if no equal request is waiting.</param>
    public Group Join<T>(ApiRequest request, Func<BlockingQuery<T>> create)
    {
        var key = QueryKey.Of(request, typeof(T));
        lock (_gate)
        {
            if (!_groups.TryGetValue(key, out Group? group))
            {
                group = new Group(key, create());
                _groups.Add(key, group);
            }

            group.Members++;
            group.WasShared |= group.Members > 1;
            return group;
        }
    }

    public void Leave(Group group)
    {
        lock (_gate)
        {
            if (--group.Members == 0)
            {
                _groups.Remove(group.Key);
                group.Query.Dispose();
            }
        }
    }

    internal sealed class Group(QueryKey key, IDisposable query)
    {
        public QueryKey Key => key;

        public IDisposable Query => query;

        public int Members { get; set; }

        /// <summary>False for a request that has always waited alone. Nobody needs a copy of its response.</summary>
        public bool WasShared { get; set; }
    }

    /// <summary>Everything that a shared response may depend on, apart from the state.</summary>
    /// <param name="Authorizer">Compares by reference, so two tokens never share a query, even if they have the same policies.</param>
    /// <param name="SourceNode">The agent that received the request, if the order of the result depends on it.</param>
    internal sealed record QueryKey(
        Type Result,
        Authorizer Authorizer,
        string Path,
        ApiQuery Query,
        bool Pretty,
        bool IsRemote,
        bool WantsWanAddresses,
        string? SourceNode)
    {
        public static QueryKey Of(ApiRequest request, Type result) => new(
            result,
            request.Authorizer,
            request.Path,
            ApiQuery.Of(request.Query.Parameters.Where(static parameter => parameter.Key is not ("index" or "wait"))),
            request.Pretty,
            request.IsFromRemoteDatacenter,
            request.WantsWanAddresses,
            request.Query.Has("near") ? request.Source.Node : null);
    }
}
