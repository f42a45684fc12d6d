using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace K8sConsul.Grpc.Net;

/// <summary>
/// A bounded number of connections that do not count against <see cref="ConnectionsPerClient"/>. A connection is accepted under that
/// limit, and moves here when a request shows its purpose. While the allowance is full, it goes on counting against the limit.
/// </summary>
/// <remarks>
/// Only this machine's connections have the allowance. They all share one address, whereas each pod or other machine has its own, and with
/// it its own limit.
/// </remarks>
/// <param name="most">For all addresses together. It is asked at each use, because a reload may change it; 0 is none.</param>
public sealed class ConnectionAllowance(Func<int> most)
{
    // Guards the counts, and the state of each ticket.
    private readonly Lock _lock = new();
    private readonly Dictionary<IPAddress, int> _counts = [];
    private int _total;

    /// <summary>Moves a connection into its port's allowance if there is room, and back if it turns out not to be entitled.</summary>
    /// <param name="features">Of the connection, or of one of its requests.</param>
    /// <param name="isEntitled">
    /// Does not fail, but returns null if it cannot tell, as in an outage. The connection then keeps its place until its next claim.
    /// </param>
    public static Task ClaimAsync(IFeatureCollection features, Func<Task<bool?>> isEntitled) =>
        features.Get<Ticket>()?.ClaimAsync(isEntitled) ?? Task.CompletedTask;

    /// <summary>The connections of an address that do not count.</summary>
    internal int CountOf(IPAddress address)
    {
        lock (_lock)
        {
            return Math.Min(_counts.GetValueOrDefault(address), most());
        }
    }

    /// <returns>Must be disposed when the connection ends. Null for a connection from another machine.</returns>
    internal IDisposable? Offer(ConnectionContext connection, IPAddress address)
    {
        if (!IPAddress.IsLoopback(address) && !address.Equals((connection.LocalEndPoint as IPEndPoint)?.Address))
        {
            return null;
        }

        var ticket = new Ticket(this, address);
        connection.Features.Set(ticket);
        return ticket;
    }

    private bool TryAdd(IPAddress address)
    {
        if (_total >= most())
        {
            return false;
        }

        _total++;
        _counts[address] = _counts.GetValueOrDefault(address) + 1;
        return true;
    }

    private void Remove(IPAddress address)
    {
        _total--;
        if (--_counts[address] == 0)
        {
            _counts.Remove(address);
        }
    }

    private sealed class Ticket(ConnectionAllowance allowance, IPAddress address) : IDisposable
    {
        private bool _isAsking;
        private bool _isClaimed;
        private bool _isConfirmed;

        /// <summary>A request of HTTP/2 can outlive its connection.</summary>
        private bool _hasEnded;

        public async Task ClaimAsync(Func<Task<bool?>> isEntitled)
        {
            if (!TryBeginClaim())
            {
                return;
            }

            bool? verdict = await isEntitled().ConfigureAwait(false);
            lock (allowance._lock)
            {
                _isAsking = false;
                _isConfirmed = verdict is true;
                if (verdict is false)
                {
                    Release();
                }
            }
        }

        public void Dispose()
        {
            lock (allowance._lock)
            {
                _hasEnded = true;
                Release();
            }
        }

        private bool TryBeginClaim()
        {
            lock (allowance._lock)
            {
                if (_isAsking || _isConfirmed || _hasEnded)
                {
                    return false;
                }

                _isClaimed = _isClaimed || allowance.TryAdd(address);
                _isAsking = _isClaimed;
                return _isAsking;
            }
        }

        private void Release()
        {
            if (_isClaimed)
            {
                _isClaimed = false;
                allowance.Remove(address);
            }
        }
    }
}
