using K8sConsul.Server.Timelines;

namespace K8sConsul.Agent.Diagnostics.Observing;

/// <summary>The instance of each service that has left DNS last. The catalog has no times, and forgets where a service ran.</summary>
public sealed class Departures(IReadOnlyList<HealthEvent> events, DateTimeOffset now)
{
    public const string Path = "health/history/";

    private readonly ILookup<string, HealthEvent> _events = events
        .Where(static one => one is { Kind: HealthEventKinds.Left or HealthEventKinds.Removed, Service.Length: > 0 })
        .ToLookup(static one => one.Service, StringComparer.OrdinalIgnoreCase);

    public static Departures None { get; } = new([], default);

    /// <summary>Since a user's snapshot has last replaced the state; 0 if the server has seen none.</summary>
    public int SecondsSinceRestore => SecondsSince(events.LastOrDefault(static one => one.Kind == HealthEventKinds.Restored));

    public HealthEvent? Of(string service) => _events[service].LastOrDefault();

    /// <returns>The name of its node; empty unless the instance has left because its agent has failed.</returns>
    public string FailedAgentOf(string service) => Of(service) is { Cause: HealthEventCauses.Agent } last ? last.Node : string.Empty;

    /// <returns>0 if that is not known.</returns>
    public int SecondsSince(string service) => SecondsSince(Of(service));

    private int SecondsSince(HealthEvent? found) =>
        found?.Time is { } time ? (int)Math.Clamp((now - time).TotalSeconds, 1, int.MaxValue / 2) : 0;
}
