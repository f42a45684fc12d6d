using System.Collections.Immutable;

namespace K8sConsul.Gossip;

/// <summary>
/// Decides whether UDP is blocked at this member. Every member that probes a blocked one gets a response over TCP only, but the blocked
/// member alone finds that for all its probes. So each member judges only itself.
/// </summary>
internal sealed class UdpWatch
{
    /// <summary>
    /// A run of this many probes takes 20 seconds in a LAN pool. Even if half of all members are blocked, one in a million runs of another
    /// member is that long.
    /// </summary>
    private const int ProbesMin = 20;

    /// <summary>For one member. Its restart or a lost packet can explain a single probe.</summary>
    private const int MemberProbesMin = 3;

    // By member: the probes in a row that it has answered over TCP only.
    private readonly Dictionary<string, int> _runs = new(StringComparer.Ordinal);

    // Probes of any member that were answered over TCP only, since the last packet and since the last ack.
    private int _sincePacket;
    private int _sinceAck;

    // The targets of the probes that _sinceAck counts.
    private string? _firstTarget;
    private bool _hasSeveralTargets;

    /// <summary>The members that keep responding over TCP only. It does not say at which end UDP is blocked.</summary>
    public ImmutableHashSet<string> TcpOnlyMembers { get; private set; } = ImmutableHashSet.Create<string>(StringComparer.Ordinal);

    public UdpFault Fault
    {
        get
        {
            if (_sincePacket >= ProbesMin)
            {
                return UdpFault.NothingArrives;
            }

            // A single member that does not respond, but whose packets arrive, is more likely blocked itself.
            return _sinceAck >= ProbesMin && _hasSeveralTargets ? UdpFault.NobodyResponds : UdpFault.None;
        }
    }

    public void NotePacket() => _sincePacket = 0;

    /// <summary>Notes a probe that was answered over TCP only. One without any response says nothing about UDP.</summary>
    public void NoteTcpOnly(string target)
    {
        _sincePacket = Math.Min(_sincePacket + 1, ProbesMin);
        _sinceAck = Math.Min(_sinceAck + 1, ProbesMin);
        _firstTarget ??= target;
        _hasSeveralTargets |= !string.Equals(target, _firstTarget, StringComparison.Ordinal);
        _runs[target] = Math.Min(_runs.GetValueOrDefault(target) + 1, MemberProbesMin);
        if (_runs[target] == MemberProbesMin)
        {
            TcpOnlyMembers = TcpOnlyMembers.Add(target);
        }
    }

    /// <summary>Notes a probe that was answered over UDP, directly or through another member.</summary>
    public void NoteAck(string target)
    {
        Forget(target);
        Reset();
    }

    public void Forget(string member)
    {
        _runs.Remove(member);
        TcpOnlyMembers = TcpOnlyMembers.Remove(member);
    }

    /// <summary>Ends the <see cref="Fault"/>. Call it when nobody is left to probe.</summary>
    public void Reset()
    {
        _sincePacket = 0;
        _sinceAck = 0;
        _firstTarget = null;
        _hasSeveralTargets = false;
    }
}
