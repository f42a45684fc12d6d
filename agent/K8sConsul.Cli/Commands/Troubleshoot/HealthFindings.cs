using K8sConsul.Contracts.Model;
using K8sConsul.Mesh;

namespace K8sConsul.Cli.Commands.Troubleshoot;

/// <summary>Describes the instances of a service, for either end of a call.</summary>
internal static class HealthFindings
{
    private const int OutputLengthMax = 200;

    /// <summary>For a service or subset that the catalog lists no mesh instance of.</summary>
    /// <param name="absence">A value of <see cref="InstanceAbsence"/>.</param>
    public static Finding Absent(string subject, string name, string absence, string filter = "")
    {
        string text = InstanceAbsence.Describe(absence, filter) ?? "the catalog lists no instance with a sidecar";
        string fix = absence switch
        {
            InstanceAbsence.NoSuchService => "Register the service, or correct its name. `consul catalog services` lists the names.",
            InstanceAbsence.EmptySubset => "Correct the filter in the service-resolver, or the tags and metadata of the sidecars.",
            _ => "Add `connect { sidecar_service {} }` to the registration, or the annotation connect-inject to the pod.",
        };
        return new Finding(Severity.Failure, subject, $"{name}: {text}", fix);
    }

    /// <param name="instances">At least one.</param>
    /// <param name="ifNoneHealthy">The severity if no instance is healthy.</param>
    public static Finding Of(string subject, string name, List<ServiceEntry> instances, bool onlyPassing, Severity ifNoneHealthy)
    {
        int healthy = instances.Count(instance => !instance.Checks.Exists(Fails));
        string text = $"{name}: {healthy} of {instances.Count} instances healthy";
        if (instances.SelectMany(static instance => instance.Checks).FirstOrDefault(Fails) is not { } check)
        {
            return new Finding(Severity.Ok, subject, text);
        }

        string output = string.Concat(check.Output.Trim().Take(OutputLengthMax).Select(static c => char.IsControl(c) ? ' ' : c));
        string owner = check.ServiceID.Length > 0 ? $"{check.ServiceID} on {check.Node}" : $"the node {check.Node}";
        string fix = $"The check \"{check.Name}\" of {owner} is {check.Status}{(output.Length > 0 ? ": " + output : ".")}";
        return new Finding(healthy == 0 ? ifNoneHealthy : Severity.Warning, subject, text, fix);

        bool Fails(HealthCheck check) => check.Status != HealthCheck.Passing && (onlyPassing || check.Status != HealthCheck.Warning);
    }
}
