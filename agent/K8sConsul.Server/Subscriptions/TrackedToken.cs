using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Tokens;
using K8sConsul.Timing;

namespace K8sConsul.Server.Subscriptions;

/// <summary>
/// The present rights of one token, for code that keeps data read with it: the data is valid while the same <see cref="Authorizer"/> is
/// returned. Callers wait only briefly for another server, so that an outage there does not stop local reads. Thread-safe.
/// </summary>
public sealed class TrackedToken(ITokenResolver resolver, string secret, TimeProvider time)
{
    /// <summary>How long callers wait for a remote lookup before the last result applies, and how long its result is reused.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private Task<(Authorizer? Authorizer, long At)>? _lookup;
    private Task _settled = Task.CompletedTask;
    private Authorizer? _last;

    /// <summary>After <see cref="TryGet"/> has returned false: completes when it is worth calling again.</summary>
    public Task Settled => Volatile.Read(ref _settled);

    public string Secret => secret;

    /// <param name="authorizer">Null when the token is not valid, or has never been resolved.</param>
    /// <returns>False during the first <see cref="Grace"/> of a remote lookup.</returns>
    public bool TryGet(out Authorizer? authorizer)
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
                authorizer = null;
                return false;
            }

            bool isKnown = _lookup is not null || TryResolveAtOnce();
            authorizer = isKnown ? _last : null;
            return isKnown;
        }
    }

    /// <returns>Null when the token is not valid, or has never been resolved.</returns>
    public async ValueTask<Authorizer?> GetAsync(CancellationToken cancellationToken)
    {
        Authorizer? authorizer;
        while (!TryGet(out authorizer))
        {
            await Settled.WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        return authorizer;
    }

    private bool TryResolveAtOnce()
    {
        ValueTask<(Authorizer? Authorizer, long At)> lookup = ResolveAsync(_last);
        if (lookup.IsCompleted)
        {
            _last = lookup.GetAwaiter().GetResult().Authorizer;
            return true;
        }

        _lookup = lookup.AsTask();
        _settled = FirstTask.WaitAsync([_lookup], Grace, time, CancellationToken.None);
        return false;
    }

    private async ValueTask<(Authorizer? Authorizer, long At)> ResolveAsync(Authorizer? former)
    {
        try
        {
            Authorizer? resolved = await resolver.ResolveAsync(secret, CancellationToken.None).ConfigureAwait(false);
            return (resolved?.GrantsSameAs(former) == true ? former : resolved, time.GetTimestamp());
        }
        catch (ApiRefusedException)
        {
            return (null, time.GetTimestamp());
        }
    }
}
