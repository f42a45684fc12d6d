using K8sConsul.State.Joining;

namespace K8sConsul.Clustering.Members;

/// <summary>
/// Finds the enrolments that have ended: those whose ACL token was deleted, and those by a reusable token whose member gossip and the
/// catalog have forgotten. One instance serves one term of a leader.
/// </summary>
public sealed class EnrolmentExpiry
{
    /// <summary>
    /// No fact tells a machine that is gone from one that has not started its agent yet, or that left before this leader started.
    /// </summary>
    public static readonly TimeSpan AbsenceMax = TimeSpan.FromHours(1);

    public const int EndedAtOnceMax = 1024;

    /// <summary>Since when each has been absent, by its <see cref="EnrolmentRecord.ModifyIndex"/> and name.</summary>
    private Dictionary<string, TimeSpan> _absentSince = new(StringComparer.Ordinal);

    /// <param name="now">Monotonic.</param>
    /// <returns>The names of their nodes.</returns>
    public IReadOnlyList<string> FindEnded(ReconcileView view, TimeSpan now)
    {
        List<string> ended = [];
        Dictionary<string, TimeSpan> absentSince = new(StringComparer.Ordinal);
        foreach (EnrolmentRecord enrolment in view.State.Enrolments())
        {
            bool hasEnded = view.State.AclToken(enrolment.AccessorId).Token is null;
            if (enrolment.IsTransient && view.State.Node(enrolment.Node) is null && !view.IsMember(enrolment.Node))
            {
                // A machine that takes the name over starts with a full hour.
                string key = $"{enrolment.ModifyIndex} {enrolment.Node}";
                absentSince[key] = _absentSince.GetValueOrDefault(key, now);
                hasEnded |= now - absentSince[key] >= AbsenceMax;
            }

            if (hasEnded && ended.Count < EndedAtOnceMax)
            {
                ended.Add(enrolment.Node);
            }
        }

        _absentSince = absentSince;
        return ended;
    }
}
