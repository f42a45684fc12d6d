using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>Whether each service has a healthy instance. As in DNS, an instance with a warning counts as healthy.</summary>
internal static class ServiceCheck
{
    public static PartStatus Run(Observations seen)
    {
        if (!seen.Services.HasValue)
        {
            return PartStatus.Unseen(seen.Services.Gap);
        }

        List<ServiceTotals> services = seen.Services.Value;
        ServiceTotals[] down = [.. services.Where(static service => service.Critical >= service.Instances)];
        List<Problem> problems = [];
        if (down.Length > 0)
        {
            string names = Phrases.List([.. down.Select(static service => $"{service.Name} (0 of {Phrases.Number(service.Instances)})")]);
            problems.Add(new Problem(
                Severity.Degraded,
                $"{Phrases.Count(down.Length, "service has", "services have")} no healthy instance: {names}.",
                CauseOf(down[0].Name, seen.CriticalChecks),
                $"Run \"consul health {down[0].Name}\" to see each instance and its failing checks."));
        }

        string[] absent =
            [.. seen.ExpectedServices.Except(services.Select(static service => service.Name), StringComparer.OrdinalIgnoreCase)];
        if (absent.Length > 0)
        {
            problems.Add(new Problem(
                Severity.Degraded,
                $"{Phrases.Count(absent.Length, "service has", "services have")} no instance at all: {Phrases.List(absent)}.",
                "No instance was registered, ACLs denied the registration, or all instances were deregistered.",
                "Start an instance. If one runs, run \"consul status\" on its node."));
        }

        string summary = $"{Phrases.Number(services.Count - down.Length)} of {Phrases.Number(services.Count + absent.Length)} available";
        return new PartStatus(summary, problems, seen.Services.Gap);
    }

    private static string CauseOf(string service, Observed<List<HealthCheck>> critical)
    {
        if (critical.Value?.Find(check => check.ServiceName == service) is not { } check)
        {
            return critical.Gap is null
                ? $"The nodes of {service} have failed, are in maintenance, or have a critical node check."
                : $"A check of {service} or of its nodes is critical.";
        }

        if (check.CheckID.StartsWith(HealthCheck.ServiceMaintenancePrefix, StringComparison.Ordinal))
        {
            return $"{service} is in maintenance on {check.Node}: {check.Notes}";
        }

        return $"The check {check.CheckID} on {check.Node} is critical" + (check.Output.Length > 0 ? $": {check.Output}" : ".");
    }
}
