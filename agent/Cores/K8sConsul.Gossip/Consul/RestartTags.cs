using System.Collections.Immutable;
using System.Globalization;
using K8sConsul.Go;

namespace K8sConsul.Gossip;

/// <summary>The tags with which an agent announces a restart. Consul and older releases ignore them.</summary>
public static class RestartTags
{
    /// <summary>Present on an agent with a registrator, which can stand in for that of a restarting agent.</summary>
    public const string Registrator = "registrator";

    /// <summary>When the agent began to shut down. The value only tells one shutdown from the next: clocks may differ.</summary>
    public const string Stopping = "stopping";

    /// <summary>Present on an agent with a grace. The value is random, and tells one run of the agent from the next.</summary>
    public const string Run = "run";

    internal const string Grace = "restart_grace";

    /// <summary>The longest time for which the catalog keeps an absent agent's node healthy, whatever the agent asks for.</summary>
    public static readonly TimeSpan GraceMax = TimeSpan.FromMinutes(5);

    /// <summary>The member's tags with the announcement.</summary>
    public static ImmutableSortedDictionary<string, string> Announce(Member member, TimeSpan grace, DateTimeOffset now) => member.Tags
        .SetItem(Stopping, now.ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture))
        .SetItem(Grace, GoDuration.Format(grace));

    public static bool IsStopping(Member member) => member.Tags.ContainsKey(Stopping);

    /// <summary>How long the member asks to stay in the catalog. Zero for servers, and without a valid announcement.</summary>
    public static TimeSpan GraceOf(Member member) => IsStopping(member) ? AdvertisedGrace(member) : TimeSpan.Zero;

    /// <summary>
    /// The grace that the member asks for when it stops. From 2.3 on, an agent has this tag from its start, because no server may be
    /// running when it stops.
    /// </summary>
    public static TimeSpan AdvertisedGrace(Member member) =>
        member.Tag("role") == ConsulTags.ClientRole && GoDuration.TryParse(member.Tag(Grace), out TimeSpan grace, out _)
            ? TimeSpan.FromTicks(Math.Clamp(grace.Ticks, 0, GraceMax.Ticks))
            : TimeSpan.Zero;

    /// <summary>The next running member with a registrator, in the ring of names. Every member computes the same one.</summary>
    public static Member? StandInFor(Member restarting, MemberList members)
    {
        IEnumerable<Member> candidates = members.All.Where(static member =>
            member.Status == MemberStatus.Alive && member.Tags.ContainsKey(Registrator) && !IsStopping(member));
        return candidates.FirstOrDefault(member => string.CompareOrdinal(member.Name, restarting.Name) > 0) ?? candidates.FirstOrDefault();
    }
}
