namespace K8sConsul.Benchmarks.Scenarios.KeyWatchers;

/// <summary>A server with watchers of a prefix, each on a connection of its own.</summary>
internal interface IWatchedStore
{
    /// <summary>Where the watchers are connected.</summary>
    string Address { get; }

    double CpuMs { get; }

    /// <summary>Changes one key, and returns when every watcher has got the change and has asked for the next one.</summary>
    Task ChangeAsync(int number);
}
