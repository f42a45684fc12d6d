using System.Collections.Concurrent;
using K8sConsul.Timing;

namespace K8sConsul.Server.Subscriptions;

/// <summary>The subscriptions of one session to one feed, if its agent shares copies; otherwise a single one.</summary>
/// <param name="due">What the session's next poll visits.</param>
/// <param name="changed">Asks for that poll.</param>
internal sealed class SessionFeed(ConcurrentQueue<SessionFeed> due, ChangeSignal changed)
{
    /// <summary>With one copy, and its places in the collections of the session and the feed.</summary>
    public const int SizeBytes = 320;

    private bool _isQueued;

    /// <summary>Null if the hub has refused it, and after its last subscription has ended.</summary>
    public Feed? Feed { get; set; }

    public List<SessionSubscription> Subscriptions { get; } = new(capacity: 1);

    /// <summary>Queues it at most once. Thread-safe.</summary>
    public void Wake()
    {
        if (!Interlocked.Exchange(ref _isQueued, value: true))
        {
            due.Enqueue(this);
        }

        changed.Set();
    }

    /// <summary>Call it before reading the feed, so that a change during the read queues it again.</summary>
    public void TakeTurn() => Interlocked.Exchange(ref _isQueued, value: false);
}
