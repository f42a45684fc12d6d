using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Nodes;
using K8sConsul.EndToEnd.Tests.MeshCa;
using K8sConsul.EndToEnd.Tests.MeshProxy;
using static K8sConsul.EndToEnd.Tests.Migration.MigrationSite;

namespace K8sConsul.EndToEnd.Tests.Migration;

/// <summary>Migrates a datacenter of Consul 1.8.7 whose <c>RootCert</c> is an intermediate of a company's offline root.</summary>
[FullTier(Part.Integrations)]
public sealed class IntermediateRootTests
{
    private const string CreateCas = """
        set -e
        for name in company mesh; do openssl ecparam -name prime256v1 -genkey -noout -out $name.key; done
        openssl req -x509 -key company.key -subj /CN=Company -days 3650 -out company.crt
        openssl req -x509 -key mesh.key -subj /CN=Mesh -CA company.crt -CAkey company.key -days 1800 -out mesh.crt \
            -addext keyUsage=critical,keyCertSign,cRLSign,digitalSignature
        cat mesh.crt company.crt > chain.crt
        """;

    /// <param name="rootCert">Consul also accepts the whole chain, and then trusts the company's root.</param>
    [Theory]
    [InlineData("mesh.crt")]
    [InlineData("chain.crt")]
    public async Task The_mesh_works_with_the_same_root_and_does_not_trust_its_parent(string rootCert)
    {
        await using var site = new MigrationSite();
        await using var sidecars = new Sidecars();
        await RunAsync(site, CreateCas);
        string key = await File.ReadAllTextAsync(site.PathOf("mesh.key"));
        string certificate = await File.ReadAllTextAsync(site.PathOf(rootCert));
        var connect = new { enabled = true, ca_config = new { private_key = key, root_cert = certificate } };
        await File.WriteAllTextAsync(site.PathOf("ca.json"), JsonSerializer.Serialize(new { connect }));
        AgentProcess theirs = site.Start(HashiCorp, "theirs", "-server", "-bootstrap", "-config-file=" + site.PathOf("ca.json"));
        AgentProcess ours = site.Start(AgentProcess.Program, "ours", "-server", "-bootstrap");
        await Task.WhenAll(WaitForLeaderAsync(theirs), WaitForLeaderAsync(ours));
        await Eventually.TrueAsync(
            "Consul has its root", async () => (string?)(await GetAsync(theirs, "connect/ca/roots"))["ActiveRootID"] is { Length: > 0 });
        JsonNode before = await GetAsync(theirs, "connect/ca/roots");

        (string from, string to) = (theirs.Http.BaseAddress!.Authority, ours.Http.BaseAddress!.Authority);
        string report = await RunAsync(site, $"consul migrate run -http-addr={from} -target-http-addr={to}");

        Assert.Contains("is not self-signed", report, StringComparison.Ordinal);
        Assert.Equal(rootCert == "chain.crt", report.Contains("only the first stays trusted", StringComparison.Ordinal));
        JsonNode after = await GetAsync(ours, "connect/ca/roots");
        Assert.Equal($"{before["ActiveRootID"]} {before["TrustDomain"]}", $"{after["ActiveRootID"]} {after["TrustDomain"]}");
        X509Certificate2Collection trusted = [];
        trusted.ImportFromPem((string)Assert.Single(after["Roots"]!.AsArray())!["RootCert"]!);
        Assert.Equal("CN=Mesh", Assert.Single(trusted).Subject);

        await sidecars.StartAsync(ours, "db");
        await CallAsync("web");

        // The migrated root can also hand over: the running proxy of db accepts a leaf of the next root.
        await PutAsync(ours, "connect/ca/configuration", """{"Provider":"consul","Config":{}}""");
        await CallAsync("api");

        async Task CallAsync(string caller)
        {
            int port = Ports.Take();
            await sidecars.StartAsync(ours, caller, $$"""{"DestinationName": "db", "LocalBindPort": {{port}} }""");
            await sidecars.ExpectAsync(port, MeshTraffic.Path, 200, "db-sidecar-proxy", [ours]);
        }
    }

    private static async Task<string> RunAsync(MigrationSite site, string command)
    {
        ShellResult result = await site.Shell.RunAsync(command);
        Assert.True(result.ExitCode == 0, result.Output + result.Error);
        return result.Output + result.Error;
    }
}
