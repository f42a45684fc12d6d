namespace K8sConsul.Chaos.Checks;

/// <summary>The life of a session with a TTL, as its owner saw it. Nobody destroys it.</summary>
/// <param name="Renewals">The creation, and then each acknowledged renewal.</param>
/// <param name="FoundGone">When a response first said that the session does not exist; null if none did.</param>
internal sealed record SessionHistory(
    string Id, TimeSpan Ttl, IReadOnlyList<(TimeSpan Invoked, TimeSpan Returned)> Renewals, TimeSpan? FoundGone);
