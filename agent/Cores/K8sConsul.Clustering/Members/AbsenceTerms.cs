using K8sConsul.Go;
using K8sConsul.Gossip;

namespace K8sConsul.Clustering.Members;

/// <summary>
/// How long a member wants its node to be kept while it is absent. A server that starts does not learn the tags of absent members, so the
/// leader stores these two in the notes of serfHealth, which every release can hold. With the defaults, the notes are empty.
/// </summary>
/// <param name="Grace">For how long after a server's start the node keeps its health.</param>
/// <param name="ReconnectTimeout">For how long the failed node stays in the catalog; null leaves that to the server.</param>
public readonly record struct AbsenceTerms(TimeSpan Grace, TimeSpan? ReconnectTimeout)
{
    /// <summary>Every node gets this much, because gossip needs time to find the live members again.</summary>
    public static readonly TimeSpan GraceMin = TimeSpan.FromSeconds(30);

    private const string GraceKey = "restart_grace=";
    private const string TimeoutKey = "reconnect_timeout=";

    public static AbsenceTerms Of(Member member) =>
        new(WithinLimits(RestartTags.AdvertisedGrace(member)), ConsulTags.ReconnectTimeoutOf(member));

    /// <summary>Anyone who may write the node can change the notes, so other text is ignored.</summary>
    public static AbsenceTerms FromNotes(string notes)
    {
        string[] words = notes.Split(' ');
        return new AbsenceTerms(WithinLimits(Find(words, GraceKey) ?? TimeSpan.Zero), Find(words, TimeoutKey));
    }

    public string ToNotes()
    {
        string grace = Grace > GraceMin ? GraceKey + GoDuration.Format(Grace) : string.Empty;
        return ReconnectTimeout is { } timeout ? $"{grace} {TimeoutKey}{GoDuration.Format(timeout)}".TrimStart() : grace;
    }

    private static TimeSpan WithinLimits(TimeSpan grace) =>
        TimeSpan.FromTicks(Math.Clamp(grace.Ticks, GraceMin.Ticks, RestartTags.GraceMax.Ticks));

    private static TimeSpan? Find(string[] words, string key)
    {
        string? word = Array.Find(words, word => word.StartsWith(key, StringComparison.Ordinal));
        return word is not null && GoDuration.TryParse(word[key.Length..], out TimeSpan value, out _) && value > TimeSpan.Zero
            ? value
            : null;
    }
}
