namespace K8sConsul.Server.Identity;

/// <summary>What logs and errors tell an operator whose clusters have met.</summary>
public static class StrangerAdvice
{
    /// <summary>Both sides say the same, because neither can know which one the operator wants to keep.</summary>
    public const string TwoClusters =
        "Stop the servers of the cluster that you do not want to keep. To add one of them to the other cluster, "
        + "start it with an empty data directory";

    public const string DifferentSurvivors =
        "To keep the longer log, stop all survivors and recover again with only the server whose log ends at the highest term, "
        + "and then the highest index. Start each server that you give up with an empty data directory";
}
