using K8sConsul.Api;
using K8sConsul.Outcomes;
using K8sConsul.Server.Certificates;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Certificates;

/// <summary>Creation, rotation, secondary datacenters and restores: no step makes a valid certificate unusable.</summary>
public sealed class CaLifecycleTests : IDisposable
{
    private const string OtherKey = """{"PrivateKeyBits":384}""";

    private readonly ManualTime _time = new();
    private readonly CaDatacenter _dc1;
    private readonly CaDatacenter _dc2;

    public CaLifecycleTests()
    {
        _dc1 = new CaDatacenter(_time);
        _dc2 = new CaDatacenter(_time, _dc1);
    }

    public void Dispose()
    {
        _dc1.Dispose();
        _dc2.Dispose();
    }

    [Fact]
    public async Task The_root_of_auto_encrypt_signs_for_services_once_all_servers_are_upgraded()
    {
        await _dc1.ReconcileAsync();
        await _dc1.SendAsync("GET", "roots");
        (CaState before, string agent) = (_dc1.State, _dc1.AgentCertificate());
        _dc1.HasOldServer = true;
        await Assert.ThrowsAsync<ApiRefusedException>(() => _dc1.LeafAsync());
        await Assert.ThrowsAsync<ApiRefusedException>(() => _dc1.ConfigureAsync("{}"));
        Assert.IsType<AgentCaCommand>(Assert.Single(_dc1.Log.Applied));

        _dc1.HasOldServer = false;
        string leaf = await _dc1.LeafAsync();

        Assert.Equal((before.ClusterId, before.Roots[0].Id), (_dc1.State.ClusterId, Assert.Single(_dc1.State.Roots).Id));
        Assert.True(_dc1.Verifies(leaf, before));
        Assert.Equal((true, false), (_dc1.Admits(agent), _dc1.Admits(leaf)));

        // An old server that joins later finds no key that it would trust.
        Assert.False(Assert.Single(_dc1.Snapshot().Ca().Keys).IsAgentOnly);
    }

    [Theory]
    [InlineData(OtherKey)]
    [InlineData("""{"private_key_type":"rsa","private_key_bits":"2048"}""")]
    public async Task A_rotation_is_cross_signed_and_the_old_root_goes_after_twice_the_leaf_TTL(string config)
    {
        (string old, CaState before) = (await _dc1.LeafAsync(), _dc1.State);
        await _dc1.ConfigureAsync(config);
        Assert.Equal(before.ClusterId, _dc1.State.ClusterId);
        Assert.NotEqual(before.Key!.Key, Assert.Single(_dc1.State.Records.Keys).Key);
        Assert.True(_dc1.Verifies(old) && _dc1.Verifies(await _dc1.LeafAsync(), before));

        await PassAsync(hours: 143);
        Assert.Equal(2, _dc1.State.Roots.Count);
        string late = await _dc1.LeafAsync();
        await PassAsync(hours: 1);
        Assert.Single(_dc1.State.Roots);

        // The cross-signed certificate in its chain expires before this leaf does.
        await PassAsync(hours: 30);
        Assert.True(_dc1.Verifies(late));
        Assert.Single(CaCertificates.Parse(await _dc1.LeafAsync()));
    }

    [Fact]
    public async Task A_new_configuration_keeps_the_open_key_unless_it_rotates()
    {
        await _dc1.LeafAsync();
        CaState before = _dc1.State;
        Assert.NotNull(before.Signer);
        Assert.Same(before.Signer, new CaState(before.Records, previous: before).Signer);

        await _dc1.ConfigureAsync(OtherKey);
        CaSigner? rotated = new CaState(_dc1.State.Records, previous: before).Signer;
        Assert.Equal(CaCertificates.Parse(_dc1.State.ActiveRoot!.RootCert)[0].RawData, rotated?.Certificate.RawData);
    }

    [Theory]
    [InlineData("""{"LeafCertTTL":"1h"}""")]
    [InlineData(OtherKey)]
    public async Task A_lower_TTL_does_not_remove_the_root_of_earlier_certificates(string firstStep)
    {
        (string leaf, string agent) = (await _dc1.LeafAsync(), _dc1.AgentCertificate());
        await _dc1.ConfigureAsync(firstStep);
        await _dc1.ConfigureAsync("""{"LeafCertTTL":"1h","PrivateKeyBits":384}""");
        await PassAsync(hours: 71);
        Assert.True(_dc1.Verifies(leaf) && _dc1.Admits(agent));
        await PassAsync(hours: 1);
        Assert.Single(_dc1.State.Roots);
    }

    [Fact]
    public async Task A_secondary_adopts_the_trust_domain_and_keeps_its_agents()
    {
        await PassAsync(hours: 0);
        string agent = _dc2.AgentCertificate();
        Assert.False(_dc1.State.IsInitialized || _dc2.State.IsInitialized);
        _dc1.HasOldServer = true;
        await Assert.ThrowsAsync<ApiRefusedException>(() => _dc2.LeafAsync());
        (_dc1.HasOldServer, _dc2.ReplicationToken) = (false, "web");
        ApiRefusedException refused = await Assert.ThrowsAsync<ApiRefusedException>(() => _dc2.LeafAsync());
        Assert.Contains("operator:write", refused.Message, StringComparison.Ordinal);

        _dc2.ReplicationToken = string.Empty;
        await _dc2.ReconcileAsync();

        Assert.Equal(_dc1.State.ClusterId, _dc2.State.ClusterId);
        Assert.True(_dc1.Verifies(await _dc2.LeafAsync()) && _dc2.Verifies(await _dc1.LeafAsync()));
        Assert.True(_dc2.Admits(agent) && _dc2.Admits(_dc2.AgentCertificate()));
        Assert.False(_dc2.Admits(_dc1.AgentCertificate()));
        Assert.NotEqual(_dc1.State.Key!.Key, Assert.Single(_dc2.State.Records.Keys).Key);
    }

    [Fact]
    public async Task The_duty_of_a_secondary_follows_a_rotation_without_a_timer()
    {
        await _dc2.LeafAsync();
        CaState before = _dc2.State;
        using var stop = new CancellationTokenSource();
        Task duty = _dc2.Module.Manager.RunAsync(stop.Token);
        await _dc1.ConfigureAsync(OtherKey);
        await Eventually.TrueAsync(() => _dc2.State.ActiveRoot!.Id == _dc1.State.ActiveRoot!.Id, "the secondary has the new root");
        Assert.True(_dc2.Verifies(await _dc2.LeafAsync(), before));
        await stop.EndAsync(duty);
    }

    [Fact]
    public async Task Certificates_stay_valid_over_many_lifetimes_of_leaves_intermediates_and_roots()
    {
        const string Short = """{"LeafCertTTL":"1h","IntermediateCertTTL":"3h","RootCertTTL":"8h"}""";
        await _dc1.ConfigureAsync(Short);
        await _dc2.ConfigureAsync(Short);
        HashSet<string> roots = [], intermediates = [];
        for (int step = 0; step < 30; step++)
        {
            (string near, string far, string agent) = (await _dc1.LeafAsync(), await _dc2.LeafAsync(), _dc2.AgentCertificate());
            await PassAsync(hours: 0.9);
            Assert.True(_dc2.Verifies(near) && _dc1.Verifies(far) && _dc2.Admits(agent), $"step {step}");
            Assert.InRange(_dc2.State.Roots.Sum(static root => 1 + root.IntermediateCerts.Count), 2, 8);
            roots.Add(_dc2.State.ActiveRoot!.Id);
            intermediates.Add(_dc2.State.ActiveRoot.SigningKeyId);
        }

        Assert.InRange(roots.Count, 4, 6);
        Assert.InRange(intermediates.Count, 12, 22);
    }

    [Fact]
    public async Task Agents_get_certificates_after_the_intermediate_has_expired()
    {
        await _dc2.LeafAsync();
        _dc2.ReplicationToken = "web";
        _time.Advance(TimeSpan.FromDays(366));
        await Assert.ThrowsAsync<ApiRefusedException>(_dc2.ReconcileAsync);
        await Assert.ThrowsAsync<ApiRefusedException>(() => _dc2.LeafAsync());
        string agent = _dc2.AgentCertificate();
        _dc2.ReplicationToken = string.Empty;
        await _dc2.ReconcileAsync();
        Assert.True(_dc2.Admits(agent) && _dc1.Verifies(await _dc2.LeafAsync()));
    }

    [Fact]
    public async Task An_agent_only_key_is_replaced_in_the_middle_of_its_life()
    {
        await PassAsync(hours: 0);
        await PassAsync(hours: 1800 * 24);
        Assert.Single(_dc1.State.Roots);
        await PassAsync(hours: 30 * 24);
        Assert.Equal([false, true], _dc1.State.Roots.Select(static root => root.Active));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_restore_of_an_earlier_state_keeps_the_CA(bool usesMesh)
    {
        StateSnapshot earlier = _dc1.Snapshot();
        await _dc1.ReconcileAsync();
        if (usesMesh)
        {
            earlier = _dc1.Snapshot();
            await _dc1.ConfigureAsync(OtherKey);
        }

        (AgentCaRecord key, string agent) = (_dc1.State.Records.Keys[0], _dc1.AgentCertificate());
        _dc1.Log.Replace(earlier);
        await _dc1.ReconcileAsync();

        AgentCaRecord kept = Assert.Single(_dc1.State.Records.Keys);
        Assert.Equal((key.Id, key.Key), (kept.Id, kept.Key));
        Assert.True(_dc1.Admits(agent));
    }

    /// <summary>The name is short enough by itself, but each of its characters takes nine in a URI.</summary>
    [Fact]
    public async Task A_name_that_is_too_long_for_a_SPIFFE_ID_causes_no_write_and_no_failure_of_the_CA()
    {
        string name = new('日', 250);
        await _dc1.LeafAsync();
        int writes = _dc1.Log.Applied.Count;

        ApiRefusedException ofService = await Assert.ThrowsAsync<ApiRefusedException>(() => _dc1.LeafAsync(name));
        ApiRefusedException ofAgent = await Assert.ThrowsAsync<ApiRefusedException>(() => _dc1.AgentCertificateAsync(name));

        Assert.Equal((400, 400), (ofService.Status, ofAgent.Status));
        Assert.StartsWith("the name is too long", ofService.Message, StringComparison.Ordinal);
        Assert.StartsWith("the name is too long", ofAgent.Message, StringComparison.Ordinal);
        Assert.Equal(writes, _dc1.Log.Applied.Count);
        Assert.Contains(new JobTotals(JobKinds.CaSigning, Succeeded: 1, Failed: 0), _dc1.Jobs.Totals());
    }

    [Fact]
    public async Task A_restored_CA_takes_over_with_its_serial_numbers_and_running_agents_stay_trusted()
    {
        using var other = new CaDatacenter(_time);
        await other.LeafAsync();
        await _dc1.ReconcileAsync();
        string agent = _dc1.AgentCertificate();

        _dc1.Log.Replace(other.Snapshot());
        await _dc1.ReconcileAsync();

        string leaf = await _dc1.LeafAsync();
        Assert.Equal("02", CaCertificates.Parse(leaf)[0].SerialNumber);
        Assert.True(other.Verifies(leaf) && _dc1.Admits(agent));
    }

    /// <summary>Servers erase their files up to the CA's last change, so that change must follow the replaced key.</summary>
    [Fact]
    public async Task A_CA_in_Vault_is_stored_again_if_its_restore_replaces_a_key()
    {
        await _dc1.LeafAsync();
        CaState builtIn = _dc1.State;
        var inVault = new CaState(builtIn.Records with
        {
            Configuration = builtIn.Records.Configuration! with { Provider = "vault" },
            Keys = [builtIn.Key! with { Id = AgentCaRecord.VaultPrefix + "1", Key = string.Empty }],
        });

        Assert.Same(inVault.Records, CarryOver(builtIn, inVault));
        Assert.Null(CarryOver(inVault, inVault));
        Assert.Null(CarryOver(builtIn, builtIn));

        CaRecords? CarryOver(CaState before, CaState restored) =>
            CaTransitions.CarryOver(before, restored, signsForAgents: true, _time.GetUtcNow());
    }

    [Fact]
    public async Task An_imported_external_provider_signs_nothing_until_it_is_replaced()
    {
        string old = await _dc1.LeafAsync();
        CaRecords records = _dc1.State.Records;
        CaConfigurationRecord aws = records.Configuration! with { Provider = "aws-pca", Config = """{"Key":"s.secret"}""" };
        _dc1.Log.Apply(new CaSetCommand(records with { Configuration = aws, Keys = [] }, _dc1.State.Index));
        await _dc1.ReconcileAsync();
        string agent = _dc1.AgentCertificate();
        Assert.DoesNotContain("s.secret", await _dc1.SendAsync("GET", "configuration"), StringComparison.Ordinal);
        await Assert.ThrowsAsync<ApiRefusedException>(() => _dc1.LeafAsync());
        await Assert.ThrowsAsync<ApiRefusedException>(() => _dc1.ConfigureAsync("{}"));

        await _dc1.ConfigureAsync("{}", force: true);

        Assert.Equal(aws.ClusterId, _dc1.State.ClusterId);
        Assert.True(_dc1.Verifies(old) && _dc1.Verifies(await _dc1.LeafAsync()) && _dc1.Admits(agent));
    }

    [Fact]
    public async Task A_new_leader_does_not_overwrite_the_CA_that_its_predecessor_created()
    {
        using var predecessor = new CaDatacenter(_time);
        await predecessor.LeafAsync();
        _dc1.Log.Before = _ => _dc1.Log.Apply(new CaSetCommand(predecessor.State.Records, ExpectedIndex: 0));
        Assert.True(predecessor.Verifies(await _dc1.LeafAsync()));
    }

    private async Task PassAsync(double hours)
    {
        _time.Advance(TimeSpan.FromHours(hours));
        await _dc1.ReconcileAsync();
        await _dc2.ReconcileAsync();
    }
}
