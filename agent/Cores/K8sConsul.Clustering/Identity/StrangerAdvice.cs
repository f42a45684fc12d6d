namespace K8sConsul.Clustering.Identity;

/// <summary>What logs and errors tell an operator whose clusters have met.</summary>
public static class StrangerAdvice
{
    /// <summary>Both sides say the same, because neither can know which one the operator wants to keep.</summary>
    public const string TwoClusters =
        "Stop the servers of the cluster that you do not want to keep. To add one of them to the other cluster, "
        + "start it with an empty data directory";

    /// <summary>A server that only fails may return, so other datacenters keep waiting for it.</summary>
    public const string TwoRemoteClusters =
        "Stop the servers of the cluster that you do not want to keep, and run \"consul force-leave -wan NAME.DATACENTER\" for each";

    /// <summary>The sender has led since the recovery, so the ends of the logs no longer show which one was longer.</summary>
    public const string DifferentSurvivors =
        "To keep the sender's data, start the receiver with an empty data directory. To keep the receiver's, stop all survivors, "
        + "recover again with only the receiver, and start the others with empty data directories";
}
