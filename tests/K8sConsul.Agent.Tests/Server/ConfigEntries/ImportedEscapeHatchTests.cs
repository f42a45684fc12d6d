using System.Text;
using K8sConsul.Mesh;
using K8sConsul.Server.Catalog;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.ConfigEntries;

/// <summary>Only a snapshot can bring these settings. They must reach the upstream's <c>Config</c>, where the agent finds them.</summary>
public sealed class ImportedEscapeHatchTests
{
    [Theory]
    [InlineData("'Defaults':{'EnvoyListenerJSON':'{}'}", "envoy_listener_json")]
    [InlineData("'Overrides':[{'Name':'db','EnvoyClusterJSON':'{}'}]", "envoy_cluster_json")]
    [InlineData("'Overrides':[{'Name':'other','EnvoyClusterJSON':'{}'}]", null)]
    public void An_override_in_service_defaults_counts_like_one_in_the_registration(string members, string? key)
    {
        string json = "{'Kind':'service-defaults','Name':'web','UpstreamConfig':{" + members + "}}";
        var central = new CentralConfig(new ConfigEntrySet([MeshJson.ParseEntry(Encoding.UTF8.GetBytes(json.Replace('\'', '"')))]));
        var proxy = new ServiceRecord
        {
            Node = "n",
            Id = "p",
            Service = "p",
            Kind = "connect-proxy",
            Proxy = new() { DestinationServiceName = "web" },
        };

        UpstreamRecord merged = central.Merge(proxy, new UpstreamRecord { DestinationName = "db", ConfigJson = "{}" });

        var config = (IReadOnlyDictionary<string, object?>)MeshJson.ParseTree(Encoding.UTF8.GetBytes(merged.ConfigJson))!;
        Assert.Equal(key, EscapeHatches.Find(EscapeHatches.Outbound, config));
    }
}
