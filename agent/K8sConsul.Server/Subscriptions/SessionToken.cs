using K8sConsul.Acl;
using K8sConsul.Server.Authorization;
using K8sConsul.State.Acl;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.Subscriptions;

/// <summary>A token of a session's subscriptions. It watches its own record, roles and policies, so other tokens cost it nothing.</summary>
/// <param name="onDue">Asks the session to call <see cref="Review"/>. It is called on any thread.</param>
internal sealed class SessionToken(TokenAuthorizers authorizers, string secret, Action<SessionToken> onDue, TimeProvider time) : IDisposable
{
    private const int OwnBytes = 768;

    private readonly TrackedToken _rights = new(authorizers, secret, time);
    private WatchSet? _watches;
    private TokenRecord? _record;

    public string Secret => secret;

    /// <summary>Null while it is not valid, or has never been resolved.</summary>
    public Authorizer? Authorizer { get; private set; }

    /// <summary>Whether the last attempt to resolve it had to wait for the primary datacenter.</summary>
    public bool IsPending { get; private set; }

    public List<SessionSubscription> Subscriptions { get; } = [];

    public static long SizeOf(string secret) => OwnBytes + (sizeof(char) * secret.Length);

    /// <summary>Whether its rights may have changed without a write to this server's state.</summary>
    public bool MayHaveLapsedAt(DateTimeOffset now) => authorizers.Primary is not null || _record?.IsExpiredAt(now) == true;

    /// <summary>Resolves it after a change. It is watched first, so that a further change is not missed.</summary>
    public void Review()
    {
        if (Subscriptions.Count > 0)
        {
            Watch();
            Resolve();
        }
    }

    public void Watch()
    {
        if (!authorizers.IsEnabled || _watches is { Signalled.IsCompleted: false })
        {
            return;
        }

        DateTimeOffset? expiry = _record?.ExpirationTime;
        _watches?.Dispose();
        _watches = new WatchSet(MarkDue);
        _record = authorizers.Watch(secret, _watches);
        if (_record?.ExpirationTime != expiry)
        {
            Subscriptions.ForEach(static subscription => subscription.Unplace());
            WakeSubscriptions();
        }
    }

    /// <summary>Makes its subscriptions due if its rights have changed, or if they had to wait for them.</summary>
    /// <returns>False while the primary datacenter is being asked; it is due afterwards.</returns>
    public bool Resolve()
    {
        if (!_rights.TryGet(out Authorizer? authorizer))
        {
            IsPending = true;
            _rights.Settled.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(MarkDue);
            return false;
        }

        if (IsPending || !ReferenceEquals(authorizer, Authorizer))
        {
            IsPending = false;
            Authorizer = authorizer;
            WakeSubscriptions();
        }

        return true;
    }

    public void Dispose() => _watches?.Dispose();

    private void MarkDue() => onDue(this);

    private void WakeSubscriptions() => Subscriptions.ForEach(static subscription => subscription.Feed.Wake());
}
