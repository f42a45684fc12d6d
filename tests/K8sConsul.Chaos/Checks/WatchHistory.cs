namespace K8sConsul.Chaos.Checks;

/// <summary>All responses to one watcher, in order.</summary>
/// <param name="IsCurrent">Its reads are in the default or the consistent mode, so they must include every acknowledged write.</param>
internal sealed record WatchHistory(string Name, Source Source, bool IsCurrent, IReadOnlyList<Observation> Observations);
