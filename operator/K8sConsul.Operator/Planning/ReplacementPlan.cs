namespace K8sConsul.Operator.Planning;

/// <summary>Decides on the user's request to give one server an empty volume. Pure.</summary>
public static class ReplacementPlan
{
    /// <summary>The value is POD:UID, with the UID of the pod's claim, so that one request can never delete a second volume.</summary>
    public const string RequestAnnotation = "k8sconsul.io/replace-server";

    /// <summary>The annotation that replaces the server of a claim.</summary>
    public static string RequestFor(string claim, string uid) => $"{RequestAnnotation}={claim["data-".Length..]}:{uid}";

    /// <returns>Either the step, or why the request is refused. Both are null without a request.</returns>
    public static (Step? Step, string? Refusal) Next(Wanted wanted, ServerSet servers)
    {
        if (wanted.Replacement is not { } request)
        {
            return default;
        }

        string name = request.Split(':')[0];
        if (servers.Observed.Volumes.FirstOrDefault(known => known.Server == name) is not { } volume)
        {
            return (null, "it names no server with a volume");
        }

        if (request != $"{name}:{volume.Uid}")
        {
            return (null, $"to delete the data of {name}, confirm its present volume with {RequestFor(volume.Claim, volume.Uid)}");
        }

        // A volume of the former size can grow afterwards, so only its class has to wait for the end of a rollout.
        Observed observed = servers.Observed;
        bool awaitsClass = VolumePlan.KeepsStatefulSet(observed) && observed.VolumeTemplateClass != wanted.StorageClass;
        if (observed.Replicas is null || awaitsClass || VolumePlan.Next(wanted, observed) is ReplaceStatefulSet)
        {
            return (null, "the StatefulSet is not up to date yet");
        }

        // A volume that was kept after a scale-down has neither a pod nor a peer.
        Server server = servers.All.FirstOrDefault(known => known.Number == volume.Number)
            ?? new Server(volume.Number, ServerState.Missing, Pod: null, Peer: null, volume);
        if (StopRule.Objection(servers, server, StopKind.Replace) is { } objection)
        {
            return (null, objection);
        }

        return server.IsLeader
            ? (servers.TransferLeadership(Operations.ReplaceServer, $"{name} leads and is to be replaced"), null)
            : (ReplaceServer.Of(server), null);
    }
}
