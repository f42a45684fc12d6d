using Google.Protobuf;
using K8sConsul.Acl;

namespace K8sConsul.Server.Subscriptions;

/// <summary>One token's subscription to a feed.</summary>
internal sealed class SessionSubscription(ulong id, SessionToken token, SessionFeed feed)
{
    /// <summary>With its places in the session's collections.</summary>
    public const int SizeBytes = 144;

    public ulong Id => id;

    public SessionToken Token => token;

    public SessionFeed Feed => feed;

    /// <summary>The copy that it reads at the agent; null before the first.</summary>
    public FeedCursor? Copy { get; private set; }

    /// <summary>The rights for which it was given that copy.</summary>
    public Authorizer? Authorizer { get; private set; }

    /// <summary>Of what the agent holds for it from an earlier stream, until it has a copy.</summary>
    public ByteString HeldDigests { get; set; } = ByteString.Empty;

    /// <summary>Whether it has a copy, and the rights of its token are still those for which it got the copy.</summary>
    public bool IsPlaced => Authorizer is not null && ReferenceEquals(Authorizer, token.Authorizer);

    public void Join(FeedCursor copy)
    {
        Leave();
        copy.MemberCount++;
        Copy = copy;
        Authorizer = token.Authorizer;
        HeldDigests = ByteString.Empty;
    }

    public void Leave()
    {
        Copy?.MemberCount -= 1;
        Copy = null;
    }

    /// <summary>Has it placed again, which tells the agent when its token expires.</summary>
    public void Unplace() => Authorizer = null;
}
