namespace K8sConsul.Gossip;

/// <summary>Measures the grace of announced restarts from when each was first seen. Not thread-safe.</summary>
public sealed class RestartTracker
{
    private readonly Dictionary<string, (string Announcement, TimeSpan End)> _restarts = new(StringComparer.Ordinal);

    /// <summary>When the member's grace ends, on the monotonic clock of <paramref name="now"/>; null if it has none left.</summary>
    public TimeSpan? GraceEnd(Member member, TimeSpan now)
    {
        TimeSpan grace = RestartTags.GraceOf(member);
        if (grace == TimeSpan.Zero)
        {
            return null;
        }

        string announcement = member.Tag(RestartTags.Stopping);
        if (!_restarts.TryGetValue(member.Name, out (string Announcement, TimeSpan End) restart) || restart.Announcement != announcement)
        {
            _restarts[member.Name] = restart = (announcement, now + grace);
        }

        return now < restart.End ? restart.End : null;
    }

    /// <summary>Forgets the members that are back, or that gossip has forgotten.</summary>
    public void Prune(MemberList members)
    {
        foreach (string name in _restarts.Keys.Where(name => members.Find(name) is not { } member || !RestartTags.IsStopping(member)).ToList())
        {
            _restarts.Remove(name);
        }
    }
}
