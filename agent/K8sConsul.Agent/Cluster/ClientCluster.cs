using K8sConsul.Api;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Membership;
using K8sConsul.Storage;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Cluster;

/// <summary>The <see cref="ClusterChoice"/> of a client agent, for any thread. It logs each change, and keeps it over a restart.</summary>
internal sealed partial class ClientCluster
{
    /// <summary>A restarted agent hears of the servers one by one, and the first may be another cluster's.</summary>
    private static readonly TimeSpan _rejoinTime = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly ChangeSignal _changed = new();
    private readonly string _dataDirectory;
    private readonly ClusterIdFile? _file;
    private readonly ClusterId? _remembered;
    private readonly TimeProvider _time;
    private readonly long _started;
    private readonly ILogger _logger;

    private ClusterChoice _choice;

    /// <summary>The version of the member list that <see cref="_chosen"/> was chosen from.</summary>
    private ulong _version;
    private IReadOnlyList<ServerParts> _chosen = [];

    /// <summary>Keeps the lock away from ordinary requests.</summary>
    private volatile bool _awaitsLeader;
    private volatile string? _whyNoServers;

    /// <param name="dataDirectory">Empty if the agent has none.</param>
    public ClientCluster(string dataDirectory, TimeProvider time, ILogger logger)
    {
        _time = time;
        _started = time.GetTimestamp();
        _logger = logger;
        _dataDirectory = dataDirectory;
        _file = dataDirectory.Length == 0 ? null : new ClusterIdFile(PhysicalFileSystem.Instance, dataDirectory);
        _remembered = Load();
        _choice = new ClusterChoice(_remembered);
    }

    /// <summary>Null unless the only live servers are those of a cluster that this agent does not use.</summary>
    public string? WhyNoServers => _whyNoServers;

    /// <inheritdoc cref="ClusterChoice.Choose"/>
    /// <param name="version">Of the member list. A thread with an older list than another's must not undo that one's choice.</param>
    public IReadOnlyList<ServerParts> Choose(ulong version, IReadOnlyList<ServerParts> known)
    {
        lock (_lock)
        {
            if (version < _version)
            {
                return [.. known.Where(server => _chosen.Any(chosen => string.Equals(chosen.Name, server.Name, StringComparison.Ordinal)))];
            }

            ClusterId? before = _choice.Cluster;
            IReadOnlyList<ClusterId> othersBefore = _choice.Others;
            _version = version;
            if (HasMovedTooEarly(known))
            {
                _choice = new ClusterChoice(_remembered);
            }

            _chosen = _choice.Choose(known);
            _awaitsLeader = _choice.AwaitsLeader;
            _whyNoServers = _chosen.Count == 0 && known.FirstOrDefault(static server => server.Status == MemberStatus.Alive) is { } other
                ? $"the only live servers belong to another cluster, such as {other.Name}. Restart this agent if it should use them"
                : null;
            foreach (ClusterId stranger in _choice.Others.Except(othersBefore))
            {
                LogIgnoring(stranger, _choice.Cluster?.ToString() ?? ConsulTags.NoCluster);
            }

            if (_choice.Cluster != before)
            {
                _changed.Set();
            }

            return _chosen;
        }
    }

    /// <summary>Takes a successful write, or a read from a server with a leader, as evidence that the cluster works.</summary>
    public void NoteResponse(ApiRequest request, ApiResponse response)
    {
        if (!_awaitsLeader || response.Status != 200)
        {
            return;
        }

        if (!string.Equals(request.Method, "GET", StringComparison.Ordinal) || HasLeader(response))
        {
            lock (_lock)
            {
                _choice.NoteLeader();
                _awaitsLeader = false;
            }
        }
    }

    /// <summary>Stores each change away from the threads of requests.</summary>
    /// <param name="moved">Called when the agent has changed its cluster, whose catalog may lack the agent's services.</param>
    public async Task RunAsync(Action moved, CancellationToken cancellationToken)
    {
        ClusterId? stored = _remembered;
        while (true)
        {
            Task changed = _changed.Next;
            ClusterId? cluster;
            lock (_lock)
            {
                cluster = _choice.Cluster;
            }

            if (cluster is not null && cluster != stored)
            {
                if (stored is not null)
                {
                    LogMoved(stored, cluster);
                    moved();
                }

                Store(cluster);
                stored = cluster;
            }

            await changed.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private static bool HasLeader(ApiResponse response)
    {
        foreach ((string name, string value) in response.Headers)
        {
            if (string.Equals(name, "X-Consul-KnownLeader", StringComparison.OrdinalIgnoreCase))
            {
                return string.Equals(value, "true", StringComparison.Ordinal);
            }
        }

        return false;
    }

    private bool HasMovedTooEarly(IReadOnlyList<ServerParts> known) =>
        _remembered is not null
        && _choice.Cluster != _remembered
        && _time.GetElapsedTime(_started) < _rejoinTime
        && known.Any(server => server.Status == MemberStatus.Alive && ClusterId.Parse(server.Cluster) == _remembered);

    /// <summary>Without the file the agent only chooses as a new one does, so a failure does not stop it.</summary>
    private ClusterId? Load()
    {
        try
        {
            return Directory.Exists(_dataDirectory) ? _file?.Read()?.Id : null;
        }
        catch (StorageDamagedException)
        {
            // The exception's advice is for servers.
            LogFileDamaged(_file!.Path);
            return null;
        }
        catch (StorageException failure)
        {
            LogFileFailed(failure.Message);
            return null;
        }
    }

    private void Store(ClusterId cluster)
    {
        if (_file is null)
        {
            return;
        }

        try
        {
            // An agent that is given its node ID may not have written anything yet.
            PhysicalFileSystem.Instance.CreateDirectory(_dataDirectory);
            _file.Write(new ClusterIdentity(cluster));
        }
        catch (StorageException failure)
        {
            LogFileFailed(failure.Message);
        }
    }

    [LoggerMessage(3401, LogLevel.Warning, "ignoring the servers of another cluster: its_cluster={Theirs} our_cluster={Ours}")]
    private partial void LogIgnoring(ClusterId theirs, string ours);

    [LoggerMessage(3402, LogLevel.Warning, "moved to a recovered or rebuilt cluster: from={From} to={To}")]
    private partial void LogMoved(ClusterId from, ClusterId to);

    [LoggerMessage(3403, LogLevel.Warning, "cannot keep the cluster ID over a restart: error=\"{Error}\"")]
    private partial void LogFileFailed(string error);

    [LoggerMessage(3405, LogLevel.Warning, "the stored cluster ID is damaged, choosing a cluster as a new agent does: file={File}")]
    private partial void LogFileDamaged(string file);
}
