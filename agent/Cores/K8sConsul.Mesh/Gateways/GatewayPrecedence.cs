namespace K8sConsul.Mesh;

/// <summary>The order in which an API gateway tries the rules of one host name, as the Gateway API defines it.</summary>
public static class GatewayPrecedence
{
    /// <summary>An exact path comes first, then a regular expression, then the longest prefix, a method, headers and parameters.</summary>
    /// <param name="rules">Rules that tie keep this order, so give those of the oldest route first.</param>
    public static GatewayRule[] Sort(IEnumerable<GatewayRule> rules) =>
    [
        .. rules
            .OrderByDescending(static rule => rule.Match.PathExact.Length > 0)
            .ThenByDescending(static rule => rule.Match.PathRegex.Length > 0)
            .ThenByDescending(static rule => rule.Match.PathPrefix.TrimEnd('/').Length)
            .ThenByDescending(static rule => rule.Match.Methods.Count > 0)
            .ThenByDescending(static rule => rule.Match.Header.Count)
            .ThenByDescending(static rule => rule.Match.QueryParam.Count),
    ];
}
