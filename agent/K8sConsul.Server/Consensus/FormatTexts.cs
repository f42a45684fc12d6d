using K8sConsul.Mesh;

namespace K8sConsul.Server.Consensus;

/// <summary>What a caller is told when its request has raised the format version.</summary>
public static class FormatTexts
{
    public static string NoWayBack(FormatVersion version) =>
        $"The cluster now stores format version {version.ToNumber()}, so its servers can no longer go back to {ReleaseBefore(version)}.";

    private static string ReleaseBefore(FormatVersion version) => version switch
    {
        FormatVersion.Release23 => "release 2.2",
        FormatVersion.Release24 => "release 2.3",
        FormatVersion.Release25 => "release 2.4",
        _ => "an earlier release",
    };
}
