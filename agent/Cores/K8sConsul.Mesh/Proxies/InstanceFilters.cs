namespace K8sConsul.Mesh;

/// <summary>Filter expressions for the lists of <c>/v1/health/connect</c>, which include terminating gateways.</summary>
public static class InstanceFilters
{
    /// <summary>Only the gateways whose entries link the service.</summary>
    /// <remarks>The service's own token can register a native instance of any kind, which the list includes too.</remarks>
    public const string LinkingGateways = "Service.Kind == \"terminating-gateway\" and Service.Connect.Native == false";

    /// <summary>A gateway has none of the tags of the instances behind it, and applies a subset's filter to them itself.</summary>
    public static string OrTerminating(string subsetFilter) =>
        string.IsNullOrWhiteSpace(subsetFilter) ? subsetFilter : $"({subsetFilter}) or ({LinkingGateways})";
}
