using System.Globalization;

namespace K8sConsul.Benchmarks.Scenarios;

/// <summary>Request bodies for service instances.</summary>
internal static class InstanceBody
{
    /// <summary>Returns instance number <paramref name="i"/> of a service, on a node of its own and with one check.</summary>
    public static string Registration(string service, int i, string status) =>
        string.Create(CultureInfo.InvariantCulture, $$$"""
            {
              "Node": "{{{service}}}-node-{{{i}}}", "Address": "10.1.{{{i / 256}}}.{{{i % 256}}}",
              "Service": {"ID": "{{{service}}}-{{{i}}}", "Service": "{{{service}}}", "Tags": ["v1", "primary"], "Port": {{{8000 + i}}},
                "Meta": {"zone": "a"}},
              "Check": {"CheckID": "service:{{{service}}}-{{{i}}}", "Name": "alive", "Status": "{{{status}}}",
                "ServiceID": "{{{service}}}-{{{i}}}", "Output": "200 OK"}
            }
            """);
}
