using System.Collections.Immutable;
using K8sConsul.Agent.Membership;
using K8sConsul.Clustering.Sync;
using K8sConsul.Contracts.Model;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Events;

/// <summary>The users' events that concern this agent: the last ones, and a sign of the next. They are lost when the agent ends.</summary>
/// <param name="node">Name of this agent.</param>
/// <param name="local">Its services as of now.</param>
/// <param name="runJob">Takes the events of <c>consul exec</c>, which are not kept.</param>
internal sealed partial class UserEvents(string node, Func<LocalSnapshot> local, Action<UserEvent> runJob, ILogger logger)
{
    /// <summary>As many as Consul keeps.</summary>
    public const int KeptMax = 256;

    private volatile EventsSeen _seen = new([]);

    public EventsSeen Seen => _seen;

    /// <summary>Takes in what gossip delivers. One caller at a time.</summary>
    public void Receive(UserEventReceived received)
    {
        if (!UserEvent.TryDecode(received.Payload.AsSpan(), received.LTime, out UserEvent? fired))
        {
            LogUnreadable(received.Name);
        }
        else if (fired.Version > UserEvent.VersionMax)
        {
            LogTooNew(fired.Name, fired.Version);
        }
        else if (!EventFilters.Concern(fired, node, local()))
        {
            return;
        }
        else if (fired.Name == RemoteJob.EventName)
        {
            runJob(fired);
        }
        else
        {
            LogReceived(fired.Name, fired.Id);
            EventsSeen last = _seen;
            _seen = new EventsSeen([.. last.Events.Skip(last.Events.Length + 1 - KeptMax), fired]);
            last.EndAsLast();
        }
    }

    [LoggerMessage(3020, LogLevel.Debug, "new event: event_name={Name} event_id={Id}")]
    private partial void LogReceived(string name, string id);

    [LoggerMessage(3021, LogLevel.Warning, "Failed to decode event: event={Name}")]
    private partial void LogUnreadable(string name);

    [LoggerMessage(3022, LogLevel.Warning, "Event version may have unsupported features: event={Name} version={Version}")]
    private partial void LogTooNew(string name, long version);
}

/// <summary>Events at one moment, oldest first.</summary>
internal sealed class EventsSeen(ImmutableArray<UserEvent> events)
{
    private readonly TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ImmutableArray<UserEvent> Events => events;

    /// <summary>Ends when another event has come.</summary>
    public Task Next => _next.Task;

    public void EndAsLast() => _next.SetResult();
}
