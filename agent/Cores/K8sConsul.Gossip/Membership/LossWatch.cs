namespace K8sConsul.Gossip;

/// <summary>
/// Decides whether this member's network loses packets. A probe that only a helper completes has lost one: the target is alive, and its
/// UDP port is open. A member with a bad link finds that for all targets, and the others only for that member.
/// </summary>
internal sealed class LossWatch
{
    /// <summary>A minute in a LAN pool.</summary>
    private const int WindowProbes = 60;

    /// <summary>A tenth of the window. Gossip and Raft hardly notice a smaller loss.</summary>
    private const int LossesMin = 6;

    /// <summary>The losses that the worst target must leave unexplained.</summary>
    private const int OtherLossesMin = 2;

    /// <summary>So many probes in a row without a loss show that the network works again.</summary>
    private const int RecoveryProbes = 30;

    /// <summary>The target of each recent loss and the number of its probe, the oldest first.</summary>
    private readonly List<(string Target, long Probe)> _losses = [];

    /// <summary>The members that have answered their last probe themselves. One behind a firewall never does, and loses nothing.</summary>
    private readonly HashSet<string> _reached = new(StringComparer.Ordinal);

    private long _probes;

    /// <summary>It stays set while losses go on, so that a rate near the threshold does not flap.</summary>
    public bool IsLossy { get; private set; }

    /// <summary>Notes a probe that was answered over UDP.</summary>
    /// <param name="isDirect">The target's own response arrived, however late. A busy member is slow, but loses nothing.</param>
    public void NoteAck(string target, bool isDirect)
    {
        _probes++;
        _losses.RemoveAll(loss => _probes - loss.Probe >= WindowProbes);
        if (isDirect)
        {
            _reached.Add(target);
        }
        else if (_reached.Remove(target))
        {
            _losses.Add((target, _probes));
            int ofWorst = _losses.CountBy(static loss => loss.Target, StringComparer.Ordinal).Max(static counted => counted.Value);
            IsLossy |= _losses.Count >= LossesMin && _losses.Count - ofWorst >= OtherLossesMin;
        }

        if (_losses.Count == 0 || _probes - _losses[^1].Probe >= RecoveryProbes)
        {
            Reset();
        }
    }

    public void Forget(string member) => _reached.Remove(member);

    public void Reset()
    {
        _losses.Clear();
        IsLossy = false;
    }
}
