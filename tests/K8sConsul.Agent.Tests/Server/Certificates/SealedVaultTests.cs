using System.Net;
using System.Text.Json.Nodes;
using K8sConsul.Api;
using K8sConsul.Server.Certificates;
using K8sConsul.Server.Certificates.Vault;
using K8sConsul.State.Records;
using K8sConsul.Vault;

namespace K8sConsul.Server.Tests.Certificates;

/// <summary>What the CA sends to a Vault that refuses each request when the test tells it to.</summary>
public sealed class SealedVaultTests : IDisposable
{
    private readonly HttpListener _vault = new();
    private readonly string _address = $"http://127.0.0.1:{Ports.Take()}";

    public SealedVaultTests()
    {
        _vault.Prefixes.Add(_address + "/");
        _vault.Start();
    }

    private string Config => $$"""{"Address":"{{_address}}","Token":"token","RootPKIPath":"root","IntermediatePKIPath":"mesh"}""";

    public void Dispose() => _vault.Close();

    [Fact]
    public async Task Callers_that_wait_for_the_first_CA_share_one_attempt_and_a_later_caller_makes_another()
    {
        using var dc = new CaDatacenter(new ManualTime(), mesh: new() { IsEnabled = true, CaProvider = "vault", CaConfig = Config });
        Task callers = Task.WhenAll(Enumerable.Range(0, 5).Select(_ => InitializeAsync()));

        await RefuseNextAsync();
        Task next = RefuseNextAsync();

        Assert.Same(callers, await Task.WhenAny(callers, next));
        await callers;
        await InitializeAsync();
        await next;

        async Task InitializeAsync()
        {
            ApiRefusedException refused = await Assert.ThrowsAsync<ApiRefusedException>(() => dc.Module.Manager.InitializeAsync(default));
            Assert.Contains("status 503", refused.Message);
        }
    }

    [Fact]
    public async Task Names_that_Vault_cannot_sign_are_not_requested()
    {
        var time = new ManualTime();
        using var client = new VaultClient(new VaultOptions { Address = _address }, VaultCredentials.None, time);
        var issuer = new AgentCaRecord { Id = AgentCaRecord.VaultPrefix + "1" };
        var signer = new VaultSigner(client, CaSettings.ReadStored(Config), "a", root: string.Empty, issuer, time);
        string[] names =
        [
            "*.ingress.consul", "*.ingress.dc_1.consul", "a-.example", "a.-b.example", "my-web.example",
            "web..example", ".example", "web.example..", "web.example.", new string('a', 64) + ".example",
            "*." + string.Concat(Enumerable.Repeat("a.", 125)) + "io",
        ];

        Task signing = signer.SignLeafAsync(LeafProfile.Probe("a.consul") with { DnsNames = names }, default).AsTask();

        Assert.Equal("*.ingress.consul,my-web.example,web.example.", (string?)JsonNode.Parse(await RefuseNextAsync())!["alt_names"]);
        await Assert.ThrowsAsync<ApiRefusedException>(() => signing);
    }

    [Theory]
    [InlineData(403, true)]
    [InlineData(404, true)]
    [InlineData(400, false)]
    [InlineData(500, false)]
    public async Task A_refusal_is_reported_unless_the_request_can_have_caused_it(int status, bool isReported)
    {
        var time = new ManualTime();
        using var client = new VaultClient(new VaultOptions { Address = _address }, VaultCredentials.None, time);
        var issuer = new AgentCaRecord { Id = AgentCaRecord.VaultPrefix + "1" };
        List<VaultException?> reports = [];
        var signer = new VaultSigner(client, CaSettings.ReadStored(Config), "a", root: string.Empty, issuer, time) { Report = reports.Add };

        Task signing = signer.SignLeafAsync(LeafProfile.Probe("a.consul"), default).AsTask();
        await RefuseNextAsync(status);

        Assert.Equal(500, (await Assert.ThrowsAsync<ApiRefusedException>(() => signing)).Status);
        Assert.Equal(isReported ? 1 : 0, reports.Count);
        Assert.All(reports, refusal => Assert.Equal(status, refusal?.StatusCode));
    }

    /// <returns>The body of the request.</returns>
    private async Task<string> RefuseNextAsync(int status = 503)
    {
        HttpListenerContext context = await _vault.GetContextAsync();
        using var reader = new StreamReader(context.Request.InputStream);
        string body = await reader.ReadToEndAsync();
        context.Response.StatusCode = status;

        // A pause that outlasts the client's timeout keeps it from trying again.
        context.Response.Headers["Retry-After"] = "3600";
        context.Response.Close([], willBlock: true);
        return body;
    }
}
