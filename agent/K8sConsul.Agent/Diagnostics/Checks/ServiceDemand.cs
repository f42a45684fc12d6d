using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Server.Timelines;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>Explains the requests for a service that is gone. That is a notice, because anybody can ask for a retired service.</summary>
internal static class ServiceDemand
{
    public const string GoneKind = "service-gone";

    /// <summary>The services that are asked for, and whose last instance was deregistered. A misspelt name never had one.</summary>
    public static IEnumerable<Problem> Gone(Observations seen)
    {
        if (seen.Services is not { Gap: null, Value.Services: var services })
        {
            return [];
        }

        return seen.FailedRequests()
            .Select(static found => found.Subject)
            .Except(services.Select(static service => service.Name), StringComparer.OrdinalIgnoreCase)
            .Select(seen.Departures.Of)
            .OfType<HealthEvent>()
            .Where(static last => last.Cause == HealthEventCauses.Deregistration)
            .GroupBy(static last => last.Node, StringComparer.Ordinal)
            .Select(same => Describe([.. same], seen));
    }

    /// <param name="gone">The last instances of the services, all of one node.</param>
    private static Problem Describe(HealthEvent[] gone, Observations seen)
    {
        HealthEvent first = gone[0];
        string[] names = Array.ConvertAll(gone, static last => last.Service);
        int seconds = seen.Departures.SecondsSince(first.Service);
        string when = seconds > 0 ? $" {Phrases.Duration(TimeSpan.FromSeconds(seconds))} ago" : string.Empty;
        bool hasLeft = seen.Members().Value?.Exists(member => member.Name == first.Node && member.HasLeft) == true;
        string restore = hasLeft
            ? $"Start the agent {first.Node} again. If it runs, run \"consul status\" there."
            : $"Register {first.Service} again. If the agent {first.Node} still has it, run \"consul status\" there.";
        return new Problem(
            GoneKind,
            Severity.Notice,
            $"Programs ask for {Phrases.Count(names.Length, "service that has", "services that have")} no instance any more: "
            + $"{Phrases.List(names)}.",
            $"The last instance, {first.ServiceId} on {first.Node}, was removed{when}, because "
            + (hasLeft ? "its agent was stopped, and has left the datacenter." : $"{first.Reason}."),
            $"{restore} If the service is gone on purpose, correct the programs that ask for it.")
        {
            Nodes = [first.Node],
            Seconds = seconds,
            FailingServices = names,
        };
    }
}
