using K8sConsul.Mesh;

namespace K8sConsul.Server.Consensus;

/// <summary>Finds out which release created a Raft directory that has no ledger of format versions.</summary>
/// <remarks>
/// No release before 2.3 stores its name. But each one writes <c>peers.info</c> at the first start and never again, and 2.1 and 2.2 each
/// changed its text.
/// </remarks>
internal static class DirectoryOrigin
{
    private const int InfoBytesMax = 16 * 1024;

    /// <summary>Call it before the directory is opened, which writes the file if it is missing.</summary>
    /// <returns>The format version that the release reads; the lowest one if the release is unknown.</returns>
    public static FormatVersion FormatOf(string directory)
    {
        var file = new FileInfo(Path.Combine(directory, "peers.info"));
        try
        {
            return FormatOfText(file is { Exists: true, Length: <= InfoBytesMax } ? File.ReadAllText(file.FullName) : string.Empty);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // An unknown origin is safe: it only makes the leader wait for this server.
            return FormatVersion.Initial;
        }
    }

    private static FormatVersion FormatOfText(string info)
    {
        if (info.Contains("The cluster gets a new ID", StringComparison.Ordinal))
        {
            return FormatVersion.Release22;
        }

        return info.Contains("consul operator raft recover", StringComparison.Ordinal) ? FormatVersion.Release21 : FormatVersion.Initial;
    }
}
