using System.Net;
using System.Text.Json.Nodes;
using K8sConsul.EndToEnd.Tests.MeshCa;

namespace K8sConsul.EndToEnd.Tests.Company;

/// <summary>A mesh whose CA is in the company's Vault, below the offline root.</summary>
[FullTier(Part.Integrations)]
public sealed class CompanyMeshTests : IAsyncLifetime
{
    /// <summary>The leader looks for a new root in Vault once a minute.</summary>
    private static readonly TimeSpan _rotationTimeout = TimeSpan.FromMinutes(1) + Eventually.Timeout;

    private CompanyNetwork _company = null!;
    private CompanyVault _vault = null!;
    private CompanyMesh? _mesh;

    private CompanyMesh Mesh => _mesh!;

    public async ValueTask InitializeAsync() => _company = await CompanyNetwork.StartAsync();

    public async ValueTask DisposeAsync()
    {
        if (_mesh is not null)
        {
            await _mesh.DisposeAsync();
        }

        await _company.DisposeAsync();
    }

    /// <summary>One upstream keeps its tunnel. The other has none, so each of its requests needs a handshake.</summary>
    [Fact]
    public async Task No_request_fails_through_a_move_to_Vault_a_step_down_and_a_rotation_of_its_root()
    {
        await StartAsync(servers: 3);
        int[] ports = Ports.Take(2);
        await Mesh.Sidecars.StartAsync(Mesh.Client, "cache");
        await Mesh.Sidecars.StartAsync(Mesh.Client, "db");
        await Mesh.Sidecars.StartAsync(Mesh.Client, "web", $$"""
            {"DestinationName": "cache", "LocalBindPort": {{ports[0]}} },
            {"DestinationName": "db", "LocalBindPort": {{ports[1]}}, "Config": {"multiplex": false} }
            """);
        await Task.WhenAll(ports.Select(Mesh.WaitForUpstreamAsync));
        await using var traffic = new MeshTraffic(Mesh.Sidecars.Http, ports);

        await RotateAsync("mesh-ca-1", () => Mesh.MoveToVaultAsync(_vault, _vault.Active));
        await ExpectNoFailureAsync(traffic);

        // From here on, the configured address is that of the standby.
        await SignLeavesDuringAsync(_vault.StepDownAsync());
        await ExpectNoFailureAsync(traffic);

        await RotateAsync("mesh-ca-2", () => _vault.AddMeshRootAsync("mesh-ca-2"));
        await ExpectNoFailureAsync(traffic);
    }

    /// <summary>Both leaves of a service have the same key and identity, and a chain up to the company's root.</summary>
    [Fact]
    public async Task A_proxy_refuses_a_leaf_of_the_other_intermediate_from_a_caller_and_from_an_upstream()
    {
        await StartAsync(servers: 1);
        await Mesh.MoveToVaultAsync(_vault, _vault.Standby);
        await _vault.RunAsync($"""
            vault write {CompanyVault.MeshRootPath}/roles/any allow_any_name=true 'allowed_uri_sans=spiffe://*' key_type=any ttl=1h \
              use_csr_sans=false
            """);
        await IssueLeavesAsync("caller");
        await IssueLeavesAsync("genuine");
        await IssueLeavesAsync("foreign");
        await StartNativeServiceAsync("genuine", chain: "genuine-mesh.pem");
        await StartNativeServiceAsync("foreign", chain: "foreign.pem");
        int[] ports = Ports.Take(2);
        BackgroundProcess web = await Mesh.Sidecars.StartAsync(Mesh.Client, "web", $$"""
            {"DestinationName": "genuine", "LocalBindPort": {{ports[0]}} }, {"DestinationName": "foreign", "LocalBindPort": {{ports[1]}} }
            """);

        await Mesh.Sidecars.ExpectAsync(ports[0], "/", 200, "s_server", [Mesh.Client]);
        await Assert.ThrowsAsync<HttpRequestException>(() => Mesh.Sidecars.Http.GetAsync($"http://127.0.0.1:{ports[1]}/"));
        await ExpectUnknownAuthorityAsync(web, "direction=outbound service=foreign");

        string call = $"curl -sSf --insecure --key caller.key https://127.0.0.1:{await Mesh.PublicPortAsync("web")}{MeshTraffic.Path}";
        Assert.Contains("web-sidecar-proxy", await _company.RunAsync(call + " --cert caller-mesh.pem"));
        ShellResult refused = await _company.TryRunAsync(call + " --cert caller.pem");
        Assert.NotEqual(0, refused.ExitCode);
        Assert.Empty(refused.Output);
        await ExpectUnknownAuthorityAsync(web, "Connection refused");
    }

    /// <param name="context">Is in the same line of the proxy's log as the reason.</param>
    private static Task ExpectUnknownAuthorityAsync(BackgroundProcess proxy, string context) => proxy.WaitUntilAsync(
        $"the proxy logs an unknown authority with '{context}'",
        () => Task.FromResult(proxy.Log.Split('\n').Any(line => line.Contains(context) && line.Contains("signed by unknown authority"))));

    private static async Task ExpectNoFailureAsync(MeshTraffic traffic)
    {
        int rounds = traffic.Rounds + 20;
        await Eventually.TrueAsync(() => traffic.Rounds >= rounds, "the traffic continues");
        Assert.Empty(traffic.Failures);
    }

    private async Task StartAsync(int servers)
    {
        _vault = await CompanyVault.StartAsync(_company);
        await _vault.MountMeshCaAsync();
        _mesh = await CompanyMesh.StartAsync(_company, servers);
    }

    /// <summary>Waits until all sidecars have leaves below the new root. A peer that has only the previous root must accept them.</summary>
    /// <param name="root">The name of Vault's issuer.</param>
    /// <param name="change">Starts the rotation.</param>
    private async Task RotateAsync(string root, Func<Task> change)
    {
        await _company.WriteAsync("previous-root.pem", await ActiveRootAsync());
        await change();

        string next = await _company.RunAsync($"openssl x509 -in {root}.pem | tee active-root.pem");
        await Eventually.TrueAsync($"{root} is active", async () => await ActiveRootAsync() == next, () => Mesh.Log, _rotationTimeout);
        foreach (string service in (string[])["cache", "db", "web"])
        {
            int port = await Mesh.PublicPortAsync(service);
            await Eventually.TrueAsync($"{service} has a leaf below {root}", () => IsTrustedAsync(port, "active-root.pem"), () => Mesh.Log);
            Assert.True(await IsTrustedAsync(port, "previous-root.pem"), $"the chain of {service} has no cross-signed certificate");
        }

        string companyRoot = (await File.ReadAllTextAsync(_company.Pki.RootFile)).Trim();
        Assert.DoesNotContain(companyRoot, await Mesh.Client.Http.GetStringAsync("/v1/connect/ca/roots?pem=true"));
    }

    /// <summary>Whether OpenSSL accepts the chain that a sidecar serves, with only this trust anchor.</summary>
    private async Task<bool> IsTrustedAsync(int port, string anchorFile)
    {
        ShellResult result = await _company.TryRunAsync($"openssl s_client -connect 127.0.0.1:{port} -partial_chain -CAfile {anchorFile}");
        return result.Output.Contains("BEGIN CERTIFICATE") && result.Output.Contains("Verification: OK");
    }

    private async Task<string> ActiveRootAsync()
    {
        JsonArray roots = (await Mesh.GetAsync("agent/connect/ca/roots"))["Roots"]!.AsArray();
        return ((string)roots.Single(static root => (bool)root!["Active"]!)!["RootCert"]!).Trim();
    }

    /// <summary>Running proxies do not need Vault. So this asks for new leaves during the change, and for one after it.</summary>
    private async Task SignLeavesDuringAsync(Task change)
    {
        int count = 0;
        while (!change.IsCompleted)
        {
            await SignLeafAsync($"job-{count++}");
        }

        await change;
        await SignLeafAsync("last-job");
    }

    private async Task SignLeafAsync(string service)
    {
        using HttpResponseMessage response = await Mesh.Client.Http.GetAsync("/v1/agent/connect/ca/leaf/" + service);
        Assert.True(response.StatusCode == HttpStatusCode.OK, $"{service}: {await response.Content.ReadAsStringAsync()}");
    }

    /// <summary>Writes <c>SERVICE.pem</c> from the other intermediate, and <c>SERVICE-mesh.pem</c> from that of the mesh.</summary>
    private async Task IssueLeavesAsync(string service)
    {
        string identity = $"spiffe://{(await Mesh.GetAsync("connect/ca/roots"))["TrustDomain"]}/ns/default/dc/dc1/svc/{service}";
        await _company.Pki.IssueLeafAsync(service, "URI:" + identity);
        await _vault.RunAsync($"""
            vault write -field=certificate {CompanyVault.MeshRootPath}/sign/any csr=@{service}.csr \
              uri_sans={identity} exclude_cn_from_sans=true > {service}-mesh.pem
            echo >> {service}-mesh.pem
            cat mesh-ca-1.pem >> {service}-mesh.pem
            openssl verify -CAfile {_company.Pki.RootFile} -untrusted {service}.pem {service}.pem
            """);
    }

    /// <summary>Registers OpenSSL's web server as a service that needs no sidecar.</summary>
    private async Task StartNativeServiceAsync(string service, string chain)
    {
        int port = Ports.Take();
        string issuers = service + "-issuers.pem";
        await _company.RunAsync($"sed '1,/END CERTIFICATE/d' {chain} > {issuers}");
        BackgroundProcess server = _company.Start(
            "openssl", "s_server", "-www", "-accept", $"127.0.0.1:{port}",
            "-key", service + ".key", "-cert", chain, "-cert_chain", issuers);
        await server.WaitUntilAsync($"{service} listens", () => Task.FromResult(server.Log.Contains("ACCEPT")));
        await Mesh.Client.PutAsync("agent/service/register", $$"""
            {"Name": "{{service}}", "Address": "127.0.0.1", "Port": {{port}}, "Connect": {"Native": true} }
            """);
    }
}
