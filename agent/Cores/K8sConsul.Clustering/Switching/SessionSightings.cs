namespace K8sConsul.Clustering.Switching;

/// <summary>When this server last relayed the creation or a renewal of each session. Not thread-safe.</summary>
/// <remarks>
/// A renewal stores nothing, so no snapshot shows which servers the owner of a session uses. A session that is missing here counts as
/// unproven, so forgetting one can only make a switch refuse.
/// </remarks>
/// <param name="countMax">The old servers end sessions without telling us, so the oldest entries give way.</param>
public sealed class SessionSightings(int countMax = 128 * 1024)
{
    private readonly Dictionary<string, TimeSpan> _seenAt = new(StringComparer.OrdinalIgnoreCase);

    /// <param name="now">Monotonic.</param>
    public void Note(string session, TimeSpan now)
    {
        _seenAt[session] = now;
        if (_seenAt.Count <= countMax)
        {
            return;
        }

        string[] sessions = [.. _seenAt.Keys];
        Array.Sort([.. _seenAt.Values], sessions);
        foreach (string oldest in sessions.AsSpan(0, 1 + (countMax / 4)))
        {
            _seenAt.Remove(oldest);
        }
    }

    public void Forget(string session) => _seenAt.Remove(session);

    public void Clear() => _seenAt.Clear();

    /// <returns>By session, the time since it was last noted.</returns>
    public Dictionary<string, TimeSpan> AgesAt(TimeSpan now)
    {
        var ages = new Dictionary<string, TimeSpan>(_seenAt.Count, StringComparer.OrdinalIgnoreCase);
        foreach ((string session, TimeSpan seenAt) in _seenAt)
        {
            ages[session] = now - seenAt;
        }

        return ages;
    }
}
