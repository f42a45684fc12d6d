namespace K8sConsul.Api;

/// <summary>The routes of the key/value store that Consul lacks. All have the form <c>/v1/kv-NAME/KEY</c>.</summary>
/// <remarks>
/// They are routes, not parameters of <c>/v1/kv/</c>, because older agents ignore a parameter that they do not know. They never respond
/// with 404, so that status always comes from an older agent.
/// </remarks>
public static class KvPaths
{
    public const string Family = "/v1/kv-";
    public const string Changes = Family + "changes/";
    public const string List = Family + "list/";

    /// <summary>For a path of these routes, the path of its key below <c>/v1/kv/</c>. Any other path is returned unchanged.</summary>
    public static string AsKeyPath(string path) =>
        path.StartsWith(Family, StringComparison.Ordinal) && path.IndexOf('/', Family.Length) is > 0 and var slash
            ? string.Concat("/v1/kv", path.AsSpan(slash))
            : path;
}
