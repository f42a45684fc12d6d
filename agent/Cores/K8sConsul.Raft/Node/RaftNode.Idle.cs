namespace K8sConsul.Raft;

public sealed partial class RaftNode
{
    /// <summary>
    /// Ticks until the next heartbeat or election is due, at least 1. Without input, the host may sleep that long; it then delivers the
    /// ticks that passed before it delivers any input, so that the input is stamped with the right time.
    /// </summary>
    public long TicksUntilDue => Math.Max(1, _role switch
    {
        RaftRole.Leader when _peers.Length == 0 => long.MaxValue,
        RaftRole.Leader when _transfer is null => _heartbeatTick + _options.HeartbeatIntervalTicks - _now,
        RaftRole.Follower when _readRounds.Count == 0 => _timerStart + _timeoutTicks + HoldBackTicks - _now,
        _ => 1,
    });
}
