using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;
using K8sConsul.Server.Certificates;
using K8sConsul.Server.Certificates.Vault;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.Vault;

namespace K8sConsul.Server.Tests.Certificates;

/// <summary>The rules of the provider <c>vault</c> that apply before any request is sent.</summary>
public sealed class VaultSettingsTests : IDisposable
{
    private const string Paths = """ "Address":"https://localhost:1","RootPKIPath":"root","IntermediatePKIPath":"mesh" """;
    private const string WithToken = $$"""{ {{Paths}},"Token":"s.secret" }""";
    private const string WithLogin = $$"""{ {{Paths}},"AuthMethod":{"Type":"approle","Params":{"role_id":"r","secret_id":"s.secret"} } }""";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("vault-files-");
    private readonly CaDatacenter _dc = new(new ManualTime());

    public void Dispose()
    {
        _dc.Dispose();
        _folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData(""" "Token":"" """, "exactly one of")]
    [InlineData(""" "AuthMethod":{"Type":"kubernetes"} """, "exactly one of")]
    [InlineData(""" "Address":"localhost:1" """, "Address must be")]
    [InlineData(""" "RootPKIPath":"" """, "RootPKIPath is required")]
    [InlineData(""" "IntermediatePKIPath":"/" """, "IntermediatePKIPath is required")]
    [InlineData(""" "RootPKIPath":"/mesh/" """, "must differ")]
    [InlineData(""" "RootPKIPath":"a/../sys" """, "segment")]
    [InlineData(""" "PrivateKey":"k" """, "takes no PrivateKey")]
    [InlineData(""" "TLSSkipVerify":"perhaps" """, "invalid value")]
    [InlineData(""" "Token":"","AuthMethod":{"Type":"aws"} """, "not supported")]
    [InlineData(""" "Token":"","AuthMethod":{"Type":"jwt","Params":{"role":"r"}} """, "either path or jwt")]
    [InlineData(""" "Token":"","AuthMethod":{"Type":"jwt","Params":{"role":1}} """, "invalid value")]
    [InlineData(""" "Token":"","auth_method":[{"type":"kubernetes","params":[{"rol":"r"}]}] """, "no parameter \"rol\"")]
    public async Task Invalid_settings_are_refused(string change, string error)
    {
        ApiRefusedException refused = await Assert.ThrowsAsync<ApiRefusedException>(
            () => _dc.ConfigureAsync($"{WithToken[..^1]},{change}}}", provider: "vault"));

        Assert.Contains(error, refused.Message);
        Assert.Empty(_dc.Log.Applied);
    }

    [Fact]
    public async Task The_provider_is_refused_until_all_servers_have_it_and_its_settings_are_its_own()
    {
        _dc.ServersRead = FormatVersion.ServiceMesh;
        await _dc.LeafAsync();

        ApiRefusedException early = await Assert.ThrowsAsync<ApiRefusedException>(() => _dc.ConfigureAsync(WithToken, provider: "vault"));
        ApiRefusedException foreign = await Assert.ThrowsAsync<ApiRefusedException>(() => _dc.ConfigureAsync("""{"Token":"t"}"""));

        Assert.Equal(RefusalCode.UpgradeRequired, early.Code);
        Assert.Contains("only the provider \"vault\"", foreign.Message);
    }

    [Theory]
    [InlineData(WithToken, "LeafCertTTL", "\"2h\"", true)]
    [InlineData(WithLogin, "IntermediatePKIPath", "\"other\"", true)]
    [InlineData(WithToken, "Address", "\"https://localhost:2\"", false)]
    [InlineData(WithToken, "address", "\"http://localhost:1\"", false)]
    [InlineData(WithToken, "TLSSkipVerify", "true", false)]
    [InlineData(WithToken, "tls_server_name", "\"other\"", false)]
    [InlineData(WithLogin, "Address", "\"https://localhost:2\"", false)]
    [InlineData(WithLogin, "CAFile", "\"/other.pem\"", false)]
    public async Task A_credential_is_hidden_and_kept_only_for_the_same_server(string config, string name, string value, bool isKept)
    {
        await _dc.LeafAsync();
        CaConfigurationRecord stored = _dc.State.Records.Configuration! with { Provider = "vault", Config = config };
        _dc.Log.Apply(new CaSetCommand(_dc.State.Records with { Configuration = stored, Keys = [] }, _dc.State.Index));
        string shown = await _dc.SendAsync("GET", "configuration");
        Assert.DoesNotContain("s.secret", shown + _dc.State.Settings.Vault + _dc.State.Settings.Vault.AuthMethod);

        JsonNode request = JsonNode.Parse(shown)!;
        request["Config"]![name] = JsonNode.Parse(value);
        byte[] body = Encoding.UTF8.GetBytes(request.ToJsonString());

        if (isKept)
        {
            Assert.Contains("s.secret", CaConfigurationJson.Read(body, stored).Config);
        }
        else
        {
            Assert.Equal(400, Assert.Throws<ApiRefusedException>(() => CaConfigurationJson.Read(body, stored)).Status);
        }
    }

    [Theory]
    [InlineData("allowed/..data/token", true)]
    [InlineData("allowed/token", true)]
    [InlineData("allowed//./token", true)]
    [InlineData("alias/token", true)]
    [InlineData("allowed-not/secret", false)]
    [InlineData("allowed-not/missing", false)]
    [InlineData("allowed/../allowed-not/secret", false)]
    [InlineData("allowed/link", false)]
    [InlineData("allowed/out/secret", false)]
    [InlineData("allowed/out/../allowed-not/secret", false)]
    [InlineData("allowed/missing/../link", false)]
    [InlineData("allowed/loop", false)]
    public void A_file_is_read_only_if_its_real_path_is_in_an_allowed_folder(string path, bool isAllowed)
    {
        // The allowed folder has the layout of a Kubernetes volume, and is itself named through a link.
        Directory.CreateDirectory(In("allowed/..2026"));
        Directory.CreateDirectory(In("allowed-not"));
        File.WriteAllText(In("allowed/..2026/token"), "content");
        File.WriteAllText(In("allowed-not/secret"), "content");
        File.CreateSymbolicLink(In("allowed/..data"), "..2026");
        File.CreateSymbolicLink(In("allowed/token"), "..data/token");
        File.CreateSymbolicLink(In("allowed/link"), "../allowed-not/secret");
        File.CreateSymbolicLink(In("allowed/out"), In("allowed-not"));
        File.CreateSymbolicLink(In("allowed/loop"), "loop");
        File.CreateSymbolicLink(In("alias"), "allowed");
        var files = new AllowedFiles([In("alias/")], static () => string.Empty);

        if (isAllowed)
        {
            Assert.Equal("content", files.ReadText(In(path)));
        }
        else
        {
            Assert.Contains("vault_credential_dirs", Assert.Throws<VaultException>(() => files.ReadText(In(path))).Message);
        }
    }

    [Theory]
    [InlineData("key", "key", false)]
    [InlineData("key", "link", false)]
    [InlineData("link", "./key", false)]
    [InlineData("link", "key", true)]
    public void The_key_of_the_TLS_CA_is_not_read_in_an_allowed_folder(string configured, string asked, bool isRelative)
    {
        File.WriteAllText(In("key"), "secret");
        File.WriteAllText(In("token"), "content");
        File.CreateSymbolicLink(In("link"), "key");
        var files = new AllowedFiles([In(".")], () => isRelative ? Path.GetRelativePath(".", In(configured)) : In(configured));

        Assert.Contains("tls.ca_key_file", Assert.Throws<VaultException>(() => files.ReadText(In(asked))).Message);
        Assert.Equal("content", files.ReadText(In("token")));
    }

    [Theory]
    [InlineData(""" "Token":"t","CAFile":"FILE" """)]
    [InlineData(""" "Token":"t","CAPath":"FILE" """)]
    [InlineData(""" "Token":"t","CertFile":"FILE","KeyFile":"FILE" """)]
    [InlineData(""" "AuthMethod":{"Type":"kubernetes","Params":{"role":"r","token_path":"FILE"}} """)]
    [InlineData(""" "AuthMethod":{"Type":"jwt","Params":{"role":"r","path":"FILE"}} """)]
    [InlineData(""" "AuthMethod":{"Type":"approle","Params":{"role_id_file_path":"FILE"}} """)]
    public async Task No_setting_reads_a_file_unless_the_server_allows_it(string settings)
    {
        await File.WriteAllTextAsync(In("secret"), "content");
        string host = $"127.0.0.1:{Ports.Take()}";
        string config = $"{{{Paths},{settings}}}".Replace("FILE", In("secret")).Replace("localhost:1", host);
        using var dc = new CaDatacenter(new ManualTime(), mesh: new() { IsEnabled = true, VaultAddresses = [$"https://{host}/"] });

        ApiRefusedException refused = await Assert.ThrowsAsync<ApiRefusedException>(() => dc.ConfigureAsync(config, provider: "vault"));

        Assert.Contains("vault_credential_dirs", refused.Message);
    }

    /// <summary>No folder is allowed, so a login that passes the check of its address ends before it reads or sends anything.</summary>
    [Theory]
    [InlineData("""{"Type":"jwt","Params":{"role":"r","path":"FILE"}}""", "", "vault_credential_dirs")]
    [InlineData("""{"Type":"jwt","Params":{"role":"r","path":"FILE"}}""", "/other", "vault_addresses")]
    [InlineData("""{"Type":"jwt","Params":{"role":"r","path":"FILE.other"}}""", "", "vault_addresses")]
    [InlineData("""{"Type":"kubernetes","Params":{"role":"r","token_path":"FILE","jwt":""}}""", "", "vault_addresses")]
    [InlineData("""{"Type":"approle","Params":{"role_id_file_path":"FILE"}}""", "", "vault_addresses")]
    public async Task Only_the_stored_login_sends_a_file_to_an_address_that_the_server_does_not_name(
        string method, string addressSuffix, string error)
    {
        string address = $"http://127.0.0.1:{Ports.Take()}";
        await _dc.LeafAsync();
        CaConfigurationRecord stored = _dc.State.Records.Configuration! with
        {
            Provider = "vault",
            Config = Config(address, """{"Type":"jwt","Params":{"role":"r","path":"FILE"}}"""),
        };
        _dc.Log.Apply(new CaSetCommand(_dc.State.Records with { Configuration = stored, Keys = [] }, _dc.State.Index));

        ApiRefusedException refused = await Assert.ThrowsAsync<ApiRefusedException>(
            () => _dc.ConfigureAsync(Config(address + addressSuffix, method), provider: "vault"));

        Assert.Contains(error, refused.Message);

        string Config(string url, string login) =>
            $$"""{ {{Paths}},"AuthMethod":{{login}} }""".Replace("FILE", In("token")).Replace("https://localhost:1", url);
    }

    [Fact]
    public void A_leaf_from_Vault_must_be_what_was_requested()
    {
        DateTimeOffset now = new ManualTime().GetUtcNow();
        AgentCaRecord key = CaTransitions.CreateAgentOnlyKey("a", now);
        AgentCaRecord issuer = key with { IntermediateCertificate = key.Certificate };
        CaSigner signer = CaSigner.TryOpen(key, "a")!;
        LeafProfile asked = LeafProfile.Probe("a.consul") with { DnsNames = ["web.example"] };

        Assert.Null(ErrorOf(signer.SignLeaf(asked, now)));
        Assert.Contains("another key", ErrorOf(signer.SignLeaf(asked with { Key = LeafProfile.Probe("a.consul").Key }, now)));
        Assert.Contains("is a CA", ErrorOf(signer.SignIntermediate(asked.Key, asked.Ttl, now)));
        Assert.Contains("other names", ErrorOf(signer.SignLeaf(asked with { DnsNames = ["web.example", "server.dc1.consul"] }, now)));
        Assert.Contains("other names", ErrorOf(signer.SignLeaf(asked with { Identity = asked.Identity with { Name = "db" } }, now)));
        Assert.Contains("longer", ErrorOf(signer.SignLeaf(asked with { Ttl = TimeSpan.FromHours(1) }, now)));
        Assert.Contains("not valid now", ErrorOf(CaSigner.TryOpen(CaTransitions.CreateAgentOnlyKey("a", now), "a")!.SignLeaf(asked, now)));

        string? ErrorOf(string pem) => VaultResults.FindLeafError(CaCertificates.Parse(pem)[0], asked, issuer, now);
    }

    private string In(string path) => _folder.FullName + "/" + path;
}
