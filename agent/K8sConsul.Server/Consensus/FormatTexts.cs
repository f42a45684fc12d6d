using K8sConsul.Mesh;

namespace K8sConsul.Server.Consensus;

/// <summary>What a caller is told when its request has changed the format version.</summary>
public static class FormatTexts
{
    public static string NoWayBack(FormatVersion version) =>
        $"The cluster now stores format version {version.ToNumber()}, so its servers can no longer go back to {ReleaseBefore(version)}.";

    /// <summary>A server replays its log at a start, so an older release would stop at the entries from before the restore.</summary>
    public static string Lowered(FormatVersion former, FormatVersion version) =>
        $"the snapshot has lowered the format version from {former.ToNumber()} to {version.ToNumber()}. The servers' logs still have "
        + $"newer entries, so do not go back to {ReleaseBefore(former)}. The fixes of version {former.ToNumber()} are off until you "
        + "raise the version again.";

    private static string ReleaseBefore(FormatVersion version) => version switch
    {
        FormatVersion.Release23 => "release 2.2",
        FormatVersion.Release24 => "release 2.3",
        FormatVersion.Release25 => "release 2.4",
        _ => "an earlier release",
    };
}
