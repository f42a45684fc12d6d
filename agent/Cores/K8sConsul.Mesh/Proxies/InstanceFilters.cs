namespace K8sConsul.Mesh;

/// <summary>Filter expressions for the lists of <c>/v1/health/connect</c>, which include terminating gateways.</summary>
public static class InstanceFilters
{
    public const string Terminating = "Service.Kind == \"terminating-gateway\"";

    /// <summary>A gateway has none of the tags of the instances behind it, and applies a subset's filter to them itself.</summary>
    public static string OrTerminating(string subsetFilter) =>
        string.IsNullOrWhiteSpace(subsetFilter) ? subsetFilter : $"({subsetFilter}) or {Terminating}";
}
