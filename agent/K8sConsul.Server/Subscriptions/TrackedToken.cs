using K8sConsul.Acl;
using K8sConsul.Server.Acl;
using K8sConsul.Server.Api;

namespace K8sConsul.Server.Subscriptions;

/// <summary>
/// The present rights of one token, for code that keeps data read with it: the data is valid while the same <see cref="Authority"/> is
/// returned. Callers wait only briefly for another server, so that an outage there does not stop local reads. Thread-safe.
/// </summary>
public sealed class TrackedToken(ITokenResolver resolver, string secret, TimeProvider time)
{
    /// <summary>How long callers wait for a remote lookup before the last result applies, and how long its result is reused.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private Task<(Authority? Authority, long At)>? _lookup;
    private Task _settled = Task.CompletedTask;
    private Authority? _last;

    /// <summary>After <see cref="TryGet"/> has returned false: completes when it is worth calling again.</summary>
    public Task Settled => Volatile.Read(ref _settled);

    public string Secret => secret;

    /// <param name="authority">Null when the token is not valid, or has never been resolved.</param>
    /// <returns>False during the first <see cref="Grace"/> of a remote lookup.</returns>
    public bool TryGet(out Authority? authority)
    {
        lock (_gate)
        {
            if (_lookup is { IsCompleted: true } done)
            {
                _lookup = null;
                (_last, long at) = done.GetAwaiter().GetResult();
                _lookup = time.GetElapsedTime(at) < Grace ? done : null;
            }
            else if (_lookup is not null && !_settled.IsCompleted)
            {
                authority = null;
                return false;
            }

            bool isKnown = _lookup is not null || TryResolveAtOnce();
            authority = isKnown ? _last : null;
            return isKnown;
        }
    }

    /// <returns>Null when the token is not valid, or has never been resolved.</returns>
    public async ValueTask<Authority?> GetAsync(CancellationToken cancellationToken)
    {
        Authority? authority;
        while (!TryGet(out authority))
        {
            await Settled.WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        return authority;
    }

    private bool TryResolveAtOnce()
    {
        ValueTask<(Authority? Authority, long At)> lookup = ResolveAsync(_last);
        if (lookup.IsCompleted)
        {
            _last = lookup.GetAwaiter().GetResult().Authority;
            return true;
        }

        _lookup = lookup.AsTask();
        _settled = Task.WhenAny(_lookup, Task.Delay(Grace, time, CancellationToken.None));
        return false;
    }

    private async ValueTask<(Authority? Authority, long At)> ResolveAsync(Authority? former)
    {
        try
        {
            Authority? resolved = await resolver.ResolveAsync(secret, CancellationToken.None).ConfigureAwait(false);
            return (resolved?.GrantsSameAs(former) == true ? former : resolved, time.GetTimestamp());
        }
        catch (ApiRefusedException)
        {
            return (null, time.GetTimestamp());
        }
    }
}
