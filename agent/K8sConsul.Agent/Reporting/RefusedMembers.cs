using System.Net;
using K8sConsul.Gossip;

namespace K8sConsul.Agent.Reporting;

/// <summary>
/// Finds former members that try to come back, and that gossip refuses. They cannot report that themselves. Anybody can send what gossip
/// refuses, so only the address of a member that has left or failed counts, and only if no live member has it. It is thread-safe.
/// </summary>
internal sealed class RefusedMembers(Func<MemberList> members, TimeProvider time)
{
    private const int MembersMax = 64;

    /// <summary>Longer than the default <c>retry_interval</c> of 30 seconds.</summary>
    private static readonly TimeSpan _lifetime = TimeSpan.FromSeconds(45);

    /// <summary>One join can open several streams. Only an agent that tries again is refused for longer than this.</summary>
    private static readonly TimeSpan _spanMin = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();

    // Guarded by _gate, by the member's name.
    private readonly SortedDictionary<string, Refusals> _refused = new(StringComparer.Ordinal);

    public void Take(MemberAddress from, string reason)
    {
        IPAddress address = Plain(from.Ip);
        MemberList list = members();
        Member[] there = [.. list.All.Where(member => Plain(member.Ip).Equals(address))];
        if (there.Length == 0 || !Array.TrueForAll(there, IsGone))
        {
            return;
        }

        long now = time.GetTimestamp();
        string name = there[0].Name;
        lock (_gate)
        {
            Prune(list);
            if (_refused.TryGetValue(name, out Refusals? known) || _refused.Count < MembersMax)
            {
                _refused[name] = new Refusals(address, reason, known?.First ?? now, now);
            }
        }
    }

    /// <returns>Null unless a former member keeps being refused.</returns>
    public string? FindError()
    {
        MemberList list = members();
        lock (_gate)
        {
            Prune(list);
            KeyValuePair<string, Refusals>[] repeated =
                [.. _refused.Where(pair => time.GetElapsedTime(pair.Value.First, pair.Value.Last) >= _spanMin)];
            if (repeated is not [var (name, first), ..])
            {
                return null;
            }

            string others = repeated.Length > 1 ? $" and {repeated.Length - 1} more" : string.Empty;
            return $"gossip refuses {first.Address} (formerly {name}){others}: {first.Reason}";
        }
    }

    private static bool IsGone(Member member) => member.Status is MemberStatus.Left or MemberStatus.Failed;

    private static IPAddress Plain(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    private void Prune(MemberList list)
    {
        foreach ((string name, Refusals refusals) in _refused.ToArray())
        {
            if (time.GetElapsedTime(refusals.Last) > _lifetime || list.Find(name) is not { } member || !IsGone(member))
            {
                _refused.Remove(name);
            }
        }
    }

    private sealed record Refusals(IPAddress Address, string Reason, long First, long Last);
}
