namespace K8sConsul.Cli.Commands.Cni;

/// <summary>
/// Finds out whether the runtime can call the plugin. If it looks for plugins in another folder than ours, our entry fails every new pod
/// of the node. Nothing on a node names that folder reliably, so the evidence is the first pod: the runtime mounts its network namespace,
/// and then it must call the plugin.
/// </summary>
/// <param name="callMarker">The file that each call of the plugin touches.</param>
internal sealed class Probation(string netnsFolder, string callMarker, TimeProvider time)
{
    /// <summary>A pod may have started with the former configuration, or another program may have mounted the namespace.</summary>
    private const int AttemptsMax = 3;

    private static readonly TimeSpan _callTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _pause = TimeSpan.FromMinutes(1);

    private readonly DateTime _markedBefore = File.GetLastWriteTimeUtc(callMarker);
    private DateTime _folderChangedAt;
    private string[]? _namespaces;
    private long? _podAt;
    private long? _failedAt;
    private int _failures;

    /// <summary>Call it about once a second.</summary>
    /// <param name="wasChained">Whether the entry has been in the configuration since the last call.</param>
    /// <returns>Whether the entry must be left out now.</returns>
    public bool HasFailed(bool wasChained)
    {
        if (File.GetLastWriteTimeUtc(callMarker) != _markedBefore)
        {
            return false;
        }

        if (HasNewNamespace() && wasChained)
        {
            _podAt ??= time.GetTimestamp();
        }

        if (_podAt is { } podAt && time.GetElapsedTime(podAt) >= _callTimeout)
        {
            _podAt = null;
            _failedAt = time.GetTimestamp();
            _failures++;
        }

        return _failures >= AttemptsMax || (_failedAt is { } failedAt && time.GetElapsedTime(failedAt) < _pause);
    }

    /// <summary>The namespace of a failed pod may be gone already, and then only the folder's time shows it.</summary>
    private bool HasNewNamespace()
    {
        string[] namespaces = Directory.Exists(netnsFolder) ? Directory.GetFiles(netnsFolder) : [];
        DateTime changedAt = Directory.GetLastWriteTimeUtc(netnsFolder);
        bool hasNew = _namespaces is { } former && (namespaces.Except(former, StringComparer.Ordinal).Any()
            || (changedAt != _folderChangedAt && namespaces.Length == former.Length));
        _namespaces = namespaces;
        _folderChangedAt = changedAt;
        return hasNew;
    }
}
