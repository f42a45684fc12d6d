using System.Net;
using K8sConsul.Timing;

namespace K8sConsul.Server.Joining;

/// <summary>Limits the requests to join: those of all callers together, and those of each address that do not end in a join.</summary>
/// <remarks>
/// An address pays in advance and is refunded when its machine has joined, so parallel connections gain nothing. An address is known for
/// at most <see cref="FailureBurst"/> seconds after an admission, so the common limit also bounds the number of addresses.
/// </remarks>
internal sealed class JoinLimiter(TimeProvider time)
{
    /// <summary>Of all callers together. Each admitted one may cost a write.</summary>
    internal const int RequestsPerSecond = 20;

    internal const int Burst = 100;

    /// <summary>Of one address. It suffices for many machines behind NAT, and leaves a part of <see cref="Burst"/> to others.</summary>
    internal const int FailureBurst = 60;

    private static readonly TimeSpan _failureCost = TimeSpan.FromSeconds(1);

    private readonly RateLimiter _all = new(time);
    private readonly long _started = time.GetTimestamp();
    private readonly Lock _gate = new();

    /// <summary>When each address has its whole allowance again, counted from <see cref="_started"/>.</summary>
    private readonly Dictionary<IPAddress, TimeSpan> _clearedAt = [];

    /// <summary>A refused request costs nothing.</summary>
    public bool TryAdmit(IPAddress sender)
    {
        lock (_gate)
        {
            TimeSpan now = time.GetElapsedTime(_started);
            TimeSpan debt = _clearedAt.TryGetValue(sender, out TimeSpan cleared) && cleared > now ? cleared - now : TimeSpan.Zero;
            if (debt + _failureCost > FailureBurst * _failureCost || !_all.TryTake(RequestsPerSecond, Burst))
            {
                return false;
            }

            ForgetCleared(now);
            _clearedAt[sender] = now + debt + _failureCost;
            return true;
        }
    }

    /// <summary>Call it when an admitted request has ended in a join.</summary>
    public void Refund(IPAddress sender)
    {
        lock (_gate)
        {
            if (_clearedAt.TryGetValue(sender, out TimeSpan cleared))
            {
                _clearedAt[sender] = cleared - _failureCost;
            }
        }
    }

    private void ForgetCleared(TimeSpan now)
    {
        foreach ((IPAddress address, TimeSpan cleared) in _clearedAt)
        {
            if (cleared <= now)
            {
                _clearedAt.Remove(address);
            }
        }
    }
}
