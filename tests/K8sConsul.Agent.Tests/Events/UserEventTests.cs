using K8sConsul.Agent.Events;
using K8sConsul.Agent.Membership;
using K8sConsul.Clustering.Sync;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Agent.Tests.Events;

public sealed class UserEventTests
{
    private static readonly UserEvent _full = new()
    {
        Id = "11111111-2222-3333-4444-555555555555",
        Name = "deploy",
        Payload = [1, 2, 3],
        NodeFilter = "^n",
        ServiceFilter = "web",
        TagFilter = new string('t', 300),
        Time = 7,
    };

    private readonly List<UserEvent> _jobs = [];

    [Fact]
    public void An_event_survives_its_way_through_gossip()
    {
        foreach (UserEvent sent in new[] { _full, _full with { Payload = [], NodeFilter = "", ServiceFilter = "", TagFilter = "" } })
        {
            Assert.True(UserEvent.TryDecode(sent.Encode(), 7, out UserEvent? received));
            Assert.Equal(sent.Payload.AsSpan(), received.Payload.AsSpan());
            Assert.Equal(sent with { Payload = [] }, received with { Payload = [] });
        }
    }

    /// <summary>Any member of the pool can send anything under the name of an event.</summary>
    [Fact]
    [Searched]
    public void Bytes_that_are_no_event_are_refused()
    {
        byte[] whole = _full.Encode();
        var random = new Random(FreshSeed.Or(5));
        for (int round = 0; round < 20_000; round++)
        {
            byte[] spoilt = [.. whole.Take(random.Next(whole.Length))];
            for (int changes = random.Next(4); changes > 0 && spoilt.Length > 0; changes--)
            {
                spoilt[random.Next(spoilt.Length)] = (byte)random.Next(256);
            }

            if (UserEvent.TryDecode(spoilt, 1, out UserEvent? read))
            {
                Assert.True(Guid.TryParseExact(read.Id, "D", out _));
            }
        }
    }

    [Fact]
    public void The_last_events_are_kept_and_whoever_waits_hears_of_the_next()
    {
        var events = new UserEvents("n1", () => LocalSnapshot.Empty, _jobs.Add, NullLogger.Instance);
        Task next = events.Seen.Next;
        Receive(events, _full with { NodeFilter = "^m", ServiceFilter = "", TagFilter = "" });
        Assert.False(next.IsCompleted);
        for (int n = 0; n < UserEvents.KeptMax + 2; n++)
        {
            Receive(events, _full with { Name = $"e{n}", NodeFilter = "", ServiceFilter = "", TagFilter = "" });
        }

        Assert.True(next.IsCompleted);
        Assert.Equal(UserEvents.KeptMax, events.Seen.Events.Length);
        Assert.Equal(("e2", $"e{UserEvents.KeptMax + 1}"), (events.Seen.Events[0].Name, events.Seen.Events[^1].Name));
    }

    /// <summary>A newer version may mean by its fields what this one does not know.</summary>
    [Fact]
    public void Events_of_a_newer_version_are_left_out()
    {
        var events = new UserEvents("n1", () => LocalSnapshot.Empty, _jobs.Add, NullLogger.Instance);
        Receive(events, _full with { Version = 2, NodeFilter = "", ServiceFilter = "", TagFilter = "" });
        Assert.Empty(events.Seen.Events);
    }

    [Fact]
    public void Jobs_are_run_and_not_listed()
    {
        var events = new UserEvents("n1", () => LocalSnapshot.Empty, _jobs.Add, NullLogger.Instance);
        Receive(events, _full with { Name = "_rexec", NodeFilter = "^m", ServiceFilter = "", TagFilter = "" });
        Assert.Empty(_jobs);
        Receive(events, _full with { Name = "_rexec", NodeFilter = "^n", ServiceFilter = "", TagFilter = "" });
        Assert.Single(_jobs);
        Assert.Empty(events.Seen.Events);
    }

    private static void Receive(UserEvents events, UserEvent fired) =>
        events.Receive(new UserEventReceived(1, UserEvent.GossipPrefix + fired.Name, [.. fired.Encode()], Coalesce: false));
}
