using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;

namespace K8sConsul.Cli.Commands.Troubleshoot;

/// <summary>Shows the instances that the caller's proxies have ejected, which the catalog may still call healthy.</summary>
internal sealed class EjectionCheck(MeshReader reader, string source, DiscoveryChain chain)
{
    private const string Subject = "ejection";

    private const string Fix = "Read the log of that instance. The proxy tries it again after 30 seconds, and later each time.";

    /// <returns>None if no instance is ejected.</returns>
    public IEnumerable<Finding> Run()
    {
        IReadOnlyList<PartFinding> findings;
        try
        {
            findings = reader.ProxyFindings(source);
        }
        catch (ConsulException failure)
        {
            string text = $"the reports of the proxies cannot be read, so ejections are unknown: {failure.Message}";
            return [new(Severity.Warning, Subject, text, $"Run `consul connect proxy status` beside each proxy of {source}.")];
        }

        return
            from finding in findings
            where finding.Name == JobKinds.Ejection.Name
            from found in finding.Cases
            where chain.Targets.Values.Any(target => found.Subject.Split('@')[0] == target.Service)
            select new Finding(Severity.Warning, Subject, Describe(found), Fix);
    }

    private string Describe(FindingCase found)
    {
        string node = found.Node.Length > 0 ? $" on {found.Node}" : string.Empty;
        string instances = found.Error.Length > 0 ? found.Error : "the token may not read which, or why";
        return $"the proxy of {source}{node} leaves out instances of {found.Subject}: {instances}";
    }
}
