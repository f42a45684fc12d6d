using K8sConsul.Api;

namespace K8sConsul.Server.Certificates;

internal static class CaExamples
{
    private const string Configuration = """
        {"Provider": "consul", "ForceWithoutCrossSigning": false,
         "Config": {"LeafCertTTL": "2h", "IntermediateCertTTL": "100h", "RootCertTTL": "1000h", "RotationPeriod": "1h",
           "PrivateKeyType": "ec", "PrivateKeyBits": 384, "CSRMaxPerSecond": 10, "CSRMaxConcurrent": 1}}
        """;

    public static RequestExample[] Configure =>
        [new(Body: Configuration) { Fixed = ["Provider"], Reads = ["/v1/connect/ca/configuration", "/v1/connect/ca/roots"] }];

    public static RequestExample[] SignLeaf => [new("[new]", "[csr]")];
}
