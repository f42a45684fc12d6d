namespace K8sConsul.Mesh;

/// <summary>
/// Finds permissions that restrict less than they seem to. A request that matches no permission gets the default verdict, not that of
/// the next intention, so under a default of allow neither a list of allowed paths nor a wildcard deny closes the other paths.
/// </summary>
public static class OpenPermissions
{
    /// <summary>The intentions that suggest that their other requests are denied, but leave them to the default.</summary>
    /// <param name="hasWildcardDeny">Whether the intentions of the destination deny callers that they do not name.</param>
    public static IEnumerable<Intention> Find(ServiceIntentionsEntry entry, bool hasWildcardDeny) =>
        from intention in entry.ToIntentions()
        where intention.Permissions.Count > 0
        where intention.Permissions.All(static permission => permission.Http?.MatchesEverything() == false)
        where hasWildcardDeny || intention.Permissions.Any(static permission => permission.Action == Intention.Allow)
        select intention;
}
