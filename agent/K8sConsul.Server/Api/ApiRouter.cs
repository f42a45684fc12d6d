using System.Collections.Frozen;

namespace K8sConsul.Api;

/// <summary>
/// Finds the route of a path as Go's <c>ServeMux</c> does: an exact match, or else the longest registered prefix that ends in a slash.
/// Below such a prefix, paths with a certain suffix may have their own route, such as <c>/v1/query/*/execute</c>.
/// </summary>
public sealed class ApiRouter
{
    private readonly FrozenDictionary<string, ApiRoute> _exact;
    private readonly FrozenDictionary<string, ApiRoute>.AlternateLookup<ReadOnlySpan<char>> _lookup;
    private readonly FrozenSet<string> _folders;
    private readonly (string Folder, string End, ApiRoute Route)[] _byEnd;
    private readonly int _pathLengthMax;

    public ApiRouter(IEnumerable<ApiRoute> routes)
    {
        _exact = routes.ToFrozenDictionary(route => route.Path, StringComparer.Ordinal);
        _lookup = _exact.GetAlternateLookup<ReadOnlySpan<char>>();
        _pathLengthMax = _exact.Keys.Select(static path => path.Length).DefaultIfEmpty().Max();
        _byEnd = [.. _exact.Values
            .Where(route => route.Path.Contains('*', StringComparison.Ordinal))
            .Select(route => (route.Path[..route.Path.IndexOf('*', StringComparison.Ordinal)], route.Path[(route.Path.IndexOf('*', StringComparison.Ordinal) + 1)..], route))];
        _folders = _exact.Keys
            .Where(path => path.EndsWith('/'))
            .Select(path => path[..^1])
            .Where(path => !_exact.ContainsKey(path))
            .ToFrozenSet(StringComparer.Ordinal);
    }

    public IEnumerable<ApiRoute> Routes => _exact.Values;

    /// <summary>Whether the path is a route only with a trailing slash. Go's <c>ServeMux</c> redirects the client to that form.</summary>
    public bool IsFolder(string path) => _folders.Contains(path);

    public ApiRoute? Find(string path, out string argument)
    {
        argument = string.Empty;
        if (_exact.TryGetValue(path, out ApiRoute? route))
        {
            return route;
        }

        // Longer prefixes are no routes, and looking up each of them would take quadratic time.
        int last = path.AsSpan(0, Math.Min(path.Length, _pathLengthMax)).LastIndexOf('/');
        for (int slash = last; slash > 0; slash = path.LastIndexOf('/', slash - 1))
        {
            if (_lookup.TryGetValue(path.AsSpan(0, slash + 1), out route))
            {
                argument = path[(slash + 1)..];
                return FindByEnd(path, route, ref argument);
            }
        }

        return null;
    }

    private ApiRoute FindByEnd(string path, ApiRoute folder, ref string argument)
    {
        foreach ((string start, string end, ApiRoute route) in _byEnd)
        {
            if (string.Equals(start, folder.Path, StringComparison.Ordinal) && path.EndsWith(end, StringComparison.Ordinal))
            {
                // The part between prefix and suffix may be missing, as in /v1/query/execute. The suffix is then also the argument, as in
                // Consul.
                argument = argument.EndsWith(end, StringComparison.Ordinal) ? argument[..^end.Length] : argument;
                return route;
            }
        }

        return folder;
    }
}
