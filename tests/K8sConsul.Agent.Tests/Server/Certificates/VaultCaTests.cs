using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.Api;
using K8sConsul.Server.Certificates;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Settings;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Records;
using K8sConsul.State.Snapshots;

namespace K8sConsul.Server.Tests.Certificates;

/// <summary>The provider <c>vault</c>, with a leader in this process and a real Vault.</summary>
[FullTier(Part.Integrations)]
public sealed class VaultCaTests : IAsyncLifetime
{
    private readonly List<CaDatacenter> _datacenters = [];

    /// <summary>Vault uses the real clock, so the servers' clock may differ from it only by less than the lifetime of a leaf.</summary>
    private readonly ShiftedTime _time = new(TimeProvider.System);
    private VaultServer _vault = null!;
    private VaultRelay _relay = null!;

    public enum Change
    {
        First,
        ToVault,
        ToOtherRoot,
        ToBuiltIn,
        Renewal,
        RotationInVault,
        Secondary,
    }

    public async ValueTask InitializeAsync()
    {
        _vault = await VaultServer.StartAsync();
        _relay = new VaultRelay(_vault);
    }

    public async ValueTask DisposeAsync()
    {
        _datacenters.ForEach(static datacenter => datacenter.Dispose());
        await _vault.DisposeAsync();
        await _relay.DisposeAsync();
    }

    [Fact]
    public async Task A_new_cluster_waits_for_Vault_and_never_stores_a_key()
    {
        CaDatacenter dc = Start(mesh: new MeshOptions { IsEnabled = true, CaProvider = "vault", CaConfig = Config("a") });
        await _vault.SealAsync();
        await Assert.ThrowsAsync<ApiRefusedException>(dc.ReconcileAsync);
        Assert.Empty(dc.Log.Applied);

        await _vault.UnsealAsync();
        await dc.ReconcileAsync();

        Assert.Single(dc.State.Roots);
        Assert.True(dc.Admits(await dc.AgentCertificateAsync()));
        foreach (string service in new[] { "web", "a,b c:ö(x)!*~+@%41?#", "_" })
        {
            string leaf = await dc.LeafAsync(service);
            Assert.True(dc.Verifies(leaf));
            Assert.Equal(service, Assert.Single(CaCertificates.IdentitiesOf(CaCertificates.Parse(leaf)[0])).Name);
        }

        Assert.All(dc.Log.Applied, command => Assert.DoesNotContain("PRIVATE KEY", Encoding.Latin1.GetString(command.Encode())));
    }

    [Theory]
    [InlineData("ec", 256)]
    [InlineData("rsa", 2048)]
    public async Task Rotations_to_Vault_and_back_are_cross_signed_for_a_week_and_remove_the_key(string type, int bits)
    {
        CaDatacenter dc = Start();
        await dc.ReconcileAsync();
        string config = Config("a", $$""" ,"PrivateKeyType":"{{type}}","PrivateKeyBits":{{bits}} """);
        List<string> agents = [];
        foreach ((string provider, string settings) in new[] { ("vault", config), ("consul", "{}"), ("vault", config) })
        {
            CaState before = dc.State;
            agents.Add(await dc.AgentCertificateAsync());

            await dc.ConfigureAsync(settings, provider: provider);

            string leaf = await dc.LeafAsync();
            X509Certificate2Collection chain = CaCertificates.Parse(leaf);
            string previous = before.Roots.Single(static root => root.Active).RootCert;
            Assert.True(CaCertificates.Verify(chain[0], chain, CaCertificates.Parse(previous), _time.GetUtcNow()));
            Assert.Equal(TimeSpan.FromDays(7), chain[^1].NotAfter - chain[^1].NotBefore);
            Assert.All(agents, agent => Assert.True(dc.Admits(agent)));
            string snapshot =
                string.Concat(SnapshotWriter.Write(dc.Log.Store.Current).Select(piece => Encoding.Latin1.GetString(piece.Span)));
            Assert.Equal(provider == "consul", snapshot.Contains("PRIVATE KEY"));
        }
    }

    [Theory]
    [InlineData(""" ,"Namespace":"team" """, "team", "team")]
    [InlineData(""" ,"Namespace":"team","RootPKINamespace":"roots","IntermediatePKINamespace":"mesh" """, "roots", "mesh")]
    public async Task Each_request_names_the_namespace_of_its_mount(string settings, string ofRoot, string ofIntermediate)
    {
        ConcurrentQueue<(string Path, string? Namespace)> requests = new();
        _relay.OnNamespace = (path, name) => requests.Enqueue((path, name));
        CaDatacenter dc = Start();

        await dc.ConfigureAsync(Config("a", settings), provider: "vault");
        await dc.ReconcileAsync();
        await dc.LeafAsync();
        string root = dc.State.Settings.Vault.Root.Path;
        string intermediate = dc.State.Settings.Vault.Intermediate.Path;
        await dc.ConfigureAsync("{}");

        Assert.Equal([ofRoot], NamespacesOf(root));
        Assert.Equal([ofIntermediate], NamespacesOf(intermediate));

        IEnumerable<string?> NamespacesOf(string mount) =>
            requests.Where(request => (request.Path + "/").Contains($"/{mount}/")).Select(static request => request.Namespace).Distinct();
    }

    /// <summary>Each request to Vault is refused in one round, and is the leader's last in another.</summary>
    [Theory]
    [InlineData(Change.First)]
    [InlineData(Change.ToVault)]
    [InlineData(Change.ToOtherRoot)]
    [InlineData(Change.ToBuiltIn)]
    [InlineData(Change.Renewal)]
    [InlineData(Change.RotationInVault)]
    [InlineData(Change.Secondary)]
    public async Task A_failure_between_any_two_steps_leaves_a_CA_that_signs_and_a_change_that_can_be_repeated(Change change)
    {
        int step = 1;
        while (await InterruptAsync(change, step, dies: false))
        {
            await InterruptAsync(change, step, dies: true);
            step++;
        }

        Assert.True(step > 1);
    }

    [Theory]
    [InlineData("vault", "consul")]
    [InlineData("consul", "vault")]
    [InlineData("vault", "vault")]
    public async Task A_secondary_of_either_provider_follows_a_rotation(string ofPrimary, string ofSecondary)
    {
        CaDatacenter dc1 = Start();
        CaDatacenter dc2 = Start(dc1, new MeshOptions
        {
            IsEnabled = true,
            CaProvider = ofSecondary,
            CaConfig = ofSecondary == "vault" ? Config("b", """ ,"root_pki_path":"" """) : string.Empty,
        });
        await dc1.ConfigureAsync(ofPrimary == "vault" ? Config("a") : "{}", provider: ofPrimary);
        await dc2.ReconcileAsync();
        (CaState before, string agent) = (dc1.State, await dc2.AgentCertificateAsync());

        await dc1.ConfigureAsync(Config("c"), provider: "vault");
        await dc2.ReconcileAsync();

        Assert.Equal(dc1.State.ActiveRoot!.Id, dc2.State.ActiveRoot!.Id);
        Assert.True(dc1.Verifies(await dc2.LeafAsync(), before) && dc2.Verifies(await dc1.LeafAsync()) && dc2.Admits(agent));
        Assert.Equal(ofSecondary == "vault", Assert.Single(dc2.State.Records.Keys).Key.Length == 0);
    }

    [Fact]
    public async Task A_prepared_root_below_another_CA_needs_only_the_documented_policy_and_its_parent_is_not_trusted()
    {
        await MountAsync("a-root", "a-mesh");
        await CreateCompanyAsync();
        await ImportBelowCompanyAsync("a-root", "mesh");
        string token = await _vault.CreateTokenAsync("""
            path "a-root/root/sign-intermediate" { capabilities = ["update"] }
            path "a-mesh/*" { capabilities = ["create", "read", "update", "delete", "list"] }
            """);
        CaDatacenter dc = Start();
        await dc.LeafAsync();

        await dc.ConfigureAsync(Config("a", $$""" ,"Token":"{{token}}" """), provider: "vault");
        await dc.ReconcileAsync();

        Assert.True(dc.Verifies(await dc.LeafAsync()));
        Assert.DoesNotContain(dc.State.Roots, static root => CaCertificates.Parse(root.RootCert).Any(one => one.Subject == "CN=company"));
        string bundle = await dc.SendAsync("GET", "roots", query: "pem=true");
        Assert.DoesNotContain(CaCertificates.Parse(bundle), static one => one.Subject == "CN=company");
        ApiRefusedException refused = await Assert.ThrowsAsync<ApiRefusedException>(() => dc.ConfigureAsync("{}"));
        Assert.Contains("sign-self-issued: status 403", refused.Message);
        Assert.Equal(500, refused.Status);
        await dc.ConfigureAsync("{}", force: true);
    }

    [Fact]
    public async Task A_root_whose_path_length_allows_no_intermediate_is_refused_and_leaves_no_key()
    {
        await MountAsync("a-root", "a-mesh");
        await CreateCompanyAsync();
        await ImportBelowCompanyAsync("a-root", "mesh", pathLength: 0);

        // Vault does not list an empty mount.
        await _vault.WriteAsync("a-mesh/keys/generate/internal", new { key_name = "theirs", key_type = "ec" });
        CaDatacenter dc = Start();

        await Assert.ThrowsAsync<ApiRefusedException>(() => dc.ConfigureAsync(Config("a"), provider: "vault"));

        Assert.False(dc.State.IsInitialized);
        Assert.Single((await _vault.ReadAsync("a-mesh/keys?list=true"))["data"]!["keys"]!.AsArray());
    }

    /// <summary>Vault's own guide gives the next root the name of the last one.</summary>
    [Theory]
    [InlineData("next", false)]
    [InlineData("mesh", false)]
    [InlineData("next", true)]
    [InlineData("mesh", true)]
    public async Task A_rotation_in_Vault_is_followed_as_soon_as_the_policy_allows_cross_signing(string name, bool isBelowCompany)
    {
        const string Rules = """
            path "a-root/root/sign-intermediate" { capabilities = ["update"] }
            path "a-mesh/*" { capabilities = ["create", "read", "update", "delete", "list"] }

            """;
        await MountAsync("a-root", "a-mesh");
        await CreateCompanyAsync();
        await AddRootAsync("mesh");
        string policy = await _vault.CreatePolicyAsync(Rules);
        JsonNode created = await _vault.WriteAsync("auth/token/create", new { policies = new[] { policy } });
        CaDatacenter dc1 = Start();
        CaDatacenter dc2 = Start(dc1);
        await dc1.ConfigureAsync(Config("a", $$""" ,"Token":"{{created["auth"]!["client_token"]}}" """), force: true, provider: "vault");
        (string near, string far, CaState before) = (await dc1.LeafAsync(), await dc2.LeafAsync(), dc1.State);

        await _vault.WriteAsync("a-root/root/replace", new { @default = await AddRootAsync(name) });

        await Assert.ThrowsAsync<ApiRefusedException>(dc1.ReconcileAsync);
        Assert.Contains("sign-self-issued: status 403", dc1.Module.VaultProblem);
        Assert.Equal(before.ActiveRoot!.Id, dc1.State.ActiveRoot!.Id);
        Assert.True(dc2.Verifies(await dc1.LeafAsync()));

        const string CrossSigning = """path "a-root/issuer/+/sign-self-issued" { capabilities = ["update"] }""";
        await _vault.WriteAsync("sys/policies/acl/" + policy, new { policy = Rules + CrossSigning });
        await dc1.ReconcileAsync();
        await dc2.ReconcileAsync();

        Assert.NotEqual(before.ActiveRoot.Id, dc1.State.ActiveRoot.Id);
        Assert.Equal(dc1.State.ActiveRoot.Id, dc2.State.ActiveRoot!.Id);
        Assert.All([near, far], old => Assert.True(dc1.Verifies(old)));
        Assert.All([await dc1.LeafAsync(), await dc2.LeafAsync()], leaf => Assert.True(dc1.Verifies(leaf, before) && dc1.Verifies(leaf)));

        Task<string> AddRootAsync(string commonName) =>
            isBelowCompany ? ImportBelowCompanyAsync("a-root", commonName) : GenerateRootAsync("a-root", commonName);
    }

    [Fact]
    public async Task A_lost_issuer_or_role_is_replaced_but_a_root_that_cannot_be_cross_signed_is_not_adopted()
    {
        CaDatacenter dc = Start();
        await dc.ConfigureAsync(Config("a"), provider: "vault");
        (string root, string issuer) = (dc.State.ActiveRoot!.Id, dc.State.Key!.VaultIssuerId!);
        await dc.SendAsync("PUT", "configuration", await dc.SendAsync("GET", "configuration"));
        string otherKey = Config("a", """ ,"PrivateKeyBits":384 """);
        await Assert.ThrowsAsync<ApiRefusedException>(() => dc.ConfigureAsync(otherKey, provider: "vault"));
        await _vault.DeleteAsync("a-mesh/roles/k8sconsul-leaf");
        await dc.ReconcileAsync();
        Assert.Equal(issuer, dc.State.Key.VaultIssuerId);

        await _vault.DeleteAsync("sys/mounts/a-mesh");
        await dc.ReconcileAsync();
        Assert.True(dc.Verifies(await dc.LeafAsync()));

        await _vault.DeleteAsync("a-root/root");
        await _vault.DeleteAsync("sys/mounts/a-mesh");
        Assert.Contains("is not the active root", (await Assert.ThrowsAsync<ApiRefusedException>(dc.ReconcileAsync)).Message);
        await GenerateRootAsync("a-root", "unrelated");
        Assert.Contains("no longer has the active root", (await Assert.ThrowsAsync<ApiRefusedException>(dc.ReconcileAsync)).Message);
        Assert.Equal(root, dc.State.ActiveRoot!.Id);
    }

    [Fact]
    public async Task Only_our_own_expired_and_abandoned_keys_are_deleted()
    {
        await MountAsync("a-mesh");
        CaDatacenter dc = Start();
        await ConfigureShortIntermediateAsync(dc, "a");
        await _vault.WriteAsync("a-mesh/keys/generate/internal", new { key_name = "k8sconsul-1000-abcdef01", key_type = "ec" });
        await _vault.WriteAsync("a-mesh/keys/generate/internal", new { key_name = "theirs", key_type = "ec" });
        await _vault.WriteAsync("a-mesh/root/generate/internal", new { common_name = "theirs", key_type = "ec", ttl = "10s" });
        string expired = dc.State.Key!.VaultIssuerId!;

        _time.Shift = TimeSpan.FromMinutes(7);
        await dc.ReconcileAsync();

        string current = dc.State.Key!.VaultIssuerId!;
        Assert.NotEqual(expired, current);
        Assert.Equal(current, (string?)(await _vault.ReadAsync("a-mesh/config/issuers"))["data"]!["default"]);
        Assert.Equal(2, (await _vault.ReadAsync("a-mesh/issuers?list=true"))["data"]!["keys"]!.AsArray().Count);
        Assert.Equal(3, (await _vault.ReadAsync("a-mesh/keys?list=true"))["data"]!["keys"]!.AsArray().Count);
    }

    [Fact]
    public async Task A_revoked_token_is_reported_at_the_next_check_and_a_new_one_ends_the_report()
    {
        string token = await _vault.CreateTokenAsync("""path "*" { capabilities = ["create", "read", "update", "list"] }""");
        CaDatacenter dc = Start();
        await dc.ConfigureAsync(Config("a", $$""" ,"Token":"{{token}}" """), provider: "vault");
        using var stop = new CancellationTokenSource();
        Task duties = Task.WhenAll(dc.Module.LeaderDuties().Select(duty => duty.RunAsync(stop.Token)));

        await _vault.WriteAsync("auth/token/revoke", new { token });

        await Eventually.TrueAsync(() => dc.Module.VaultProblem?.Contains("expired or was revoked") == true, "the token is reported");
        Assert.Equal(500, (await Assert.ThrowsAsync<ApiRefusedException>(() => dc.LeafAsync())).Status);
        await dc.ConfigureAsync(Config("a"), provider: "vault");
        await Eventually.TrueAsync(() => dc.Module.VaultProblem is null, "the report ends");
        await stop.EndAsync(duties);
    }

    [Fact]
    public async Task A_policy_that_denies_signing_is_reported_with_the_first_leaf_and_a_signed_leaf_ends_the_report()
    {
        const string Rules = """path "*" { capabilities = ["create", "read", "update", "list"] }""";
        string policy = await _vault.CreatePolicyAsync(Rules);
        JsonNode created = await _vault.WriteAsync("auth/token/create", new { policies = new[] { policy } });
        CaDatacenter dc = Start();
        await dc.ConfigureAsync(Config("a", $$""" ,"Token":"{{created["auth"]!["client_token"]}}" """), provider: "vault");
        using var stop = new CancellationTokenSource();

        // Only the monitor runs, so that no reconcile finds the problem first.
        Task monitoring = dc.Module.LeaderDuties().Last().RunAsync(stop.Token);
        await _vault.DeleteAsync("sys/policies/acl/" + policy);
        await Assert.ThrowsAsync<ApiRefusedException>(() => dc.LeafAsync());
        Assert.Contains("refuses to sign", dc.Module.VaultProblem);

        await _vault.WriteAsync("sys/policies/acl/" + policy, new { policy = Rules });
        await dc.LeafAsync();
        Assert.Null(dc.Module.VaultProblem);
        await stop.EndAsync(monitoring);
    }

    private CaDatacenter Start(CaDatacenter? primary = null, MeshOptions? mesh = null)
    {
        _datacenters.Add(new CaDatacenter(_time, primary, mesh));
        return _datacenters[^1];
    }

    private string Config(string name, string more = "") => $$"""
        {"Address":"{{_relay.Address}}","Token":"{{VaultServer.RootToken}}",
         "RootPKIPath":"{{name}}-root","IntermediatePKIPath":"{{name}}-mesh"{{more}} }
        """;

    private Task MountAsync(params string[] paths) =>
        Task.WhenAll(paths.Select(path => _vault.WriteAsync("sys/mounts/" + path, new { type = "pki" })));

    /// <returns>The ID of the issuer. Only the first one of a mount becomes its default.</returns>
    private async Task<string> GenerateRootAsync(string mount, string name)
    {
        var root = new { common_name = name, key_type = "ec", ttl = "700h" };
        return (string)(await _vault.WriteAsync(mount + "/root/rotate/internal", root))["data"]!["issuer_id"]!;
    }

    private async Task CreateCompanyAsync()
    {
        await MountAsync("company");
        await GenerateRootAsync("company", "company");
    }

    /// <returns>The ID of the issuer. The mount also gets the company's root, for its <c>ca_chain</c>.</returns>
    private async Task<string> ImportBelowCompanyAsync(string mount, string name, int pathLength = 2)
    {
        JsonNode request = await _vault.WriteAsync(mount + "/intermediate/generate/internal", new { common_name = name, key_type = "ec" });
        JsonNode signed = await _vault.WriteAsync(
            "company/root/sign-intermediate",
            new { csr = request["data"]!["csr"], common_name = name, ttl = "600h", format = "pem_bundle", max_path_length = pathLength });
        JsonNode imported =
            await _vault.WriteAsync(mount + "/intermediate/set-signed", new { certificate = signed["data"]!["certificate"] });
        return imported["data"]!["mapping"]!.AsObject().Single(pair => (string?)pair.Value == (string?)request["data"]!["key_id"]).Key;
    }

    /// <summary>The mount's limit cuts the first intermediate to six minutes. Later ones get a long lifetime again.</summary>
    private async Task ConfigureShortIntermediateAsync(CaDatacenter dc, string name)
    {
        await MountAsync(name + "-root");
        await _vault.WriteAsync(name + "-root/root/generate/internal", new { common_name = name, key_type = "ec", ttl = "700h" });
        await _vault.WriteAsync($"sys/mounts/{name}-root/tune", new { default_lease_ttl = "6m", max_lease_ttl = "6m" });
        await dc.ConfigureAsync(Config(name), provider: "vault");
        await _vault.WriteAsync($"sys/mounts/{name}-root/tune", new { max_lease_ttl = "700h" });
    }

    /// <returns>False if the change has fewer steps.</returns>
    private async Task<bool> InterruptAsync(Change change, int step, bool dies)
    {
        string name = $"s{step}-{dies}";
        _time.Shift = TimeSpan.Zero;
        using var primary = new CaDatacenter(_time);
        using var dc = new CaDatacenter(_time, change == Change.Secondary ? primary : null);
        Func<CaDatacenter, CancellationToken, Task> run = await PrepareAsync(change, dc, name);
        CaState before = dc.State;

        using var death = new CancellationTokenSource();
        int requests = 0;
        _relay.Admits = _ => ++requests != step || dies;
        _relay.AfterVault = _ => dies && requests == step ? death.CancelAsync() : Task.CompletedTask;
        dc.Log.Refuse = static _ => ConsensusFailure.NotLeader;
        Exception? failure = await Record.ExceptionAsync(() => run(dc, death.Token));
        (_relay.Admits, _relay.AfterVault, dc.Log.Refuse) = (static _ => true, static _ => Task.CompletedTask, null);
        Assert.True(failure is ApiRefusedException or OperationCanceledException or ConsensusException, $"{name}: {failure}");

        // The next leader has only the state.
        using var next = new CaDatacenter(_time, change == Change.Secondary ? primary : null);
        next.Log.Replace(dc.Snapshot());
        Assert.Equal(before.Key?.Id, next.State.Key?.Id);
        if (change != Change.First)
        {
            Assert.True(next.Verifies(await next.LeafAsync(), before), name);
        }

        await run(next, CancellationToken.None);
        await next.ReconcileAsync();
        Assert.NotEqual(before.ActiveRoot?.SigningKeyId, next.State.ActiveRoot!.SigningKeyId);
        Assert.True(next.Verifies(await next.LeafAsync(), change == Change.First ? null : before), name);
        return requests >= step;
    }

    /// <summary>Brings the datacenter to the state before the change.</summary>
    /// <returns>Runs the change.</returns>
    private async Task<Func<CaDatacenter, CancellationToken, Task>> PrepareAsync(Change change, CaDatacenter dc, string name)
    {
        if (change is Change.ToVault or Change.Secondary)
        {
            await dc.LeafAsync();
        }
        else if (change is Change.ToOtherRoot or Change.ToBuiltIn)
        {
            await dc.ConfigureAsync(Config(name + "-old"), provider: "vault");
        }

        if (change == Change.Renewal)
        {
            await ConfigureShortIntermediateAsync(dc, name);
            _time.Shift = TimeSpan.FromMinutes(3);
            return static (leader, cancellationToken) => leader.Module.Manager.ReconcileAsync(cancellationToken);
        }

        if (change == Change.RotationInVault)
        {
            await dc.ConfigureAsync(Config(name), provider: "vault");
            await _vault.WriteAsync(name + "-root/root/replace", new { @default = await GenerateRootAsync(name + "-root", name) });
            return static (leader, cancellationToken) => leader.Module.Manager.ReconcileAsync(cancellationToken);
        }

        CaConfigurationRecord config = change == Change.ToBuiltIn
            ? new() { Provider = "consul" }
            : new() { Provider = "vault", Config = Config(name) };
        return (leader, cancellationToken) => leader.Module.Manager.ConfigureAsync(_ => config, cancellationToken);
    }
}
