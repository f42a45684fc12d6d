using K8sConsul.State.Records;

namespace K8sConsul.Clustering.Sync;

/// <summary>The status of an alias: the worst of what it watches, with Consul's texts.</summary>
public static class AliasRule
{
    /// <summary>An empty service id watches the node alone; the node's name is for the text about a missing service.</summary>
    internal static (string Status, string Output) Evaluate(LocalSnapshot snapshot, string serviceId, string nodeName) => Evaluate(
        Watched(snapshot, serviceId).Select(static c => new WatchedCheck(c.Record.Name, c.Status, c.Record.Output)),
        serviceExists: serviceId.Length == 0 || snapshot.Services.ContainsKey(serviceId),
        serviceId,
        nodeName);

    internal static IEnumerable<LocalCheck> Watched(LocalSnapshot snapshot, string serviceId)
    {
        IEnumerable<LocalCheck> ofNode = snapshot.ChecksOf("").Where(static c => c.Definition?.KindToRun() != CheckKind.Alias);
        return serviceId.Length > 0 ? snapshot.ChecksOf(serviceId).Concat(ofNode) : ofNode;
    }

    /// <summary>A critical check decides at once; of several warnings the last one is named.</summary>
    public static (string Status, string Output) Evaluate(IEnumerable<WatchedCheck> checks, bool serviceExists, string serviceId, string nodeName)
    {
        if (!serviceExists)
        {
            return (CheckStatus.Critical, $"Service {serviceId} could not be found on node {nodeName}");
        }

        string status = CheckStatus.Passing;
        string output = "No checks found.";
        foreach (WatchedCheck check in checks)
        {
            if (check.Status != CheckStatus.Passing)
            {
                status = check.Status;
                output = $"Aliased check \"{check.Name}\" failing: {check.Output}";
                if (status == CheckStatus.Critical)
                {
                    break;
                }
            }
            else if (status == CheckStatus.Passing)
            {
                output = "All checks passing.";
            }
        }

        return (status, output);
    }
}

/// <summary>What an alias sees of a check.</summary>
public readonly record struct WatchedCheck(string Name, string Status, string Output);
