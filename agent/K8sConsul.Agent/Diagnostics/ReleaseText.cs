namespace K8sConsul.Agent.Diagnostics;

/// <summary>An agent's release as commands show it.</summary>
public static class ReleaseText
{
    /// <param name="release">From the gossip tag, which releases before 2.1 do not have.</param>
    public static string Of(string? release) => release switch
    {
        null => "unknown",
        "" => "before 2.1",
        _ => release,
    };
}
