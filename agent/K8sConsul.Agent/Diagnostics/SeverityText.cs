namespace K8sConsul.Agent.Diagnostics;

/// <summary>A severity in the JSON format and in the labels of metrics.</summary>
public static class SeverityText
{
    public static string ToText(this Severity severity) => severity switch
    {
        Severity.Well => "well",
        Severity.Notice => "notice",
        Severity.Unknown => "unknown",
        Severity.Degraded => "degraded",
        _ => "down",
    };
}
