using K8sConsul.State;
using K8sConsul.State.Acl;

namespace K8sConsul.Server.Acl;

/// <summary>Finds expired tokens without visiting the others. There is a token for each pod, and the leader asks every second.</summary>
/// <param name="isOwn">Whether this datacenter deletes the token.</param>
internal sealed class TokenExpiries(Func<TokenRecord, bool> isOwn)
{
    private readonly TokenFollower _follower = new();
    private readonly SortedSet<TokenRecord> _byExpiry = new(Comparer<TokenRecord>.Create(Compare));

    /// <returns>The earliest first. Enumerate them before the next call.</returns>
    public IEnumerable<TokenRecord> ExpiredIn(StateSnapshot state, DateTimeOffset now)
    {
        (TokenRecord[] removed, TokenRecord[] added) = _follower.MoveTo(state);
        foreach (TokenRecord token in removed)
        {
            _byExpiry.Remove(token);
        }

        foreach (TokenRecord token in added.Where(token => token.ExpirationTime is not null && isOwn(token)))
        {
            _byExpiry.Add(token);
        }

        return _byExpiry.TakeWhile(token => token.IsExpiredAt(now));
    }

    private static int Compare(TokenRecord first, TokenRecord second) =>
        Nullable.Compare(first.ExpirationTime, second.ExpirationTime) is not 0 and var order
            ? order
            : string.CompareOrdinal(first.AccessorId, second.AccessorId);
}
