namespace K8sConsul.Cli.Hints;

/// <summary>The commands that <c>-stale</c> helps. Writes accept the flag too, but still need a leader.</summary>
internal static class StaleReads
{
    public static bool Includes(string command)
    {
        string verb = command[(command.LastIndexOf(' ') + 1)..];
        return verb is "get" or "get-config" or "list" or "list-peers" or "match" or "read" or "exported-services" or "imported-services"
            || command is "catalog nodes" or "catalog services" or "health" or "intention check" or "kv export"
                or "kv history" or "kv ttl" or "operator autopilot state" or "operator usage instances" or "snapshot save" or "watch";
    }
}
