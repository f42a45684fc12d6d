using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Lifecycle.Preparing;
using K8sConsul.Agent.Tls;
using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Tests.Lifecycle;

/// <summary>Files change under an agent that runs with mutual TLS.</summary>
public sealed class RestartCheckTests : IDisposable
{
    private readonly TestAuthority _authority = new();
    private readonly TestAuthority _other = new("Another CA");
    private readonly ManualTime _time = new(DateTimeOffset.UtcNow);
    private readonly JobBoard _jobs;

    public RestartCheckTests()
    {
        _jobs = new JobBoard(_time);
        _authority.Issue("own").Dispose();
        _other.Issue("own").Dispose();
    }

    public void Dispose()
    {
        _authority.Dispose();
        _other.Dispose();
    }

    [Fact]
    public void A_setting_that_only_the_preparation_of_the_start_refuses_is_reported()
    {
        (RestartCheck check, _, _) = Start(isServer: false);

        File.AppendAllText(_authority.PathOf("agent.hcl"), "\nlog_level = \"verbose\"\n");

        Assert.Equal("configuration", Assert.Single(FailuresOf(check)).Name);
    }

    [Theory]
    [InlineData("ca.pem", "tls-files", "the agent's CA does not accept its certificate")]
    [InlineData("own-key.pem", "tls-files", "private key does not match public key")]
    [InlineData("agent.hcl", "configuration", "agent.hcl has changed, and is not valid")]
    public void A_file_that_would_fail_at_the_next_start_is_reported_until_it_is_corrected(string file, string job, string error)
    {
        File.WriteAllText(_other.PathOf("agent.hcl"), "encrypt = \"secret");
        (RestartCheck check, _, _) = Start(isServer: false);
        Assert.Empty(FailuresOf(check));
        string good = File.ReadAllText(_authority.PathOf(file));

        File.Copy(_other.PathOf(file), _authority.PathOf(file), overwrite: true);
        File.AppendAllText(_authority.PathOf(file), "\n\n\n\n\n\n\n\n\n\n\n\n");
        JobReport failure = Assert.Single(FailuresOf(check));
        Assert.Equal(job, failure.Name);
        Assert.Contains(error, failure.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", failure.Error, StringComparison.Ordinal);

        File.WriteAllText(_authority.PathOf(file), good);
        Assert.Empty(FailuresOf(check));
    }

    [Fact]
    public void A_reload_with_a_wrong_CA_shows_at_once()
    {
        (_, AgentTls tls, RuntimeConfig config) = Start(isServer: true);
        File.Copy(_other.PathOf("ca.pem"), _authority.PathOf("ca.pem"), overwrite: true);
        tls.Reload(new AgentTls(config.Tls), _time.GetUtcNow());
        Assert.Equal("tls-files", Assert.Single(_jobs.Read().Jobs).Name);
    }

    [Theory]
    [InlineData("""data_dir = "/data" bind_addr = "127.0.0.1" ca_file = "/a/volume/of/the/next/pod" """)]
    [InlineData("key_of_the_next_image = true")]
    public void A_ConfigMap_for_the_next_pod_is_no_failure_but_a_broken_Secret_is(string next)
    {
        Directory.CreateDirectory(_authority.PathOf("..data"));
        (RestartCheck check, _, _) = Start(isServer: true);

        File.WriteAllText(_authority.PathOf("agent.hcl"), next);
        Assert.Empty(FailuresOf(check));

        File.WriteAllText(_authority.PathOf("own-key.pem"), "no key");
        Assert.Equal("tls-files", Assert.Single(FailuresOf(check)).Name);
    }

    /// <summary>As the operator does it: both CAs are trusted while the certificates change, and the agent reloads late or never.</summary>
    [Fact]
    public void No_step_of_a_rotation_of_the_CA_is_a_failure()
    {
        (RestartCheck check, _, _) = Start(isServer: true);

        File.AppendAllText(_authority.PathOf("ca.pem"), "\n" + File.ReadAllText(_other.PathOf("ca.pem")));
        Assert.Empty(FailuresOf(check));

        Replace("own.pem");
        Replace("own-key.pem");
        Assert.Empty(FailuresOf(check));

        Replace("ca.pem");
        Assert.Empty(FailuresOf(check));

        void Replace(string file) => File.Copy(_other.PathOf(file), _authority.PathOf(file), overwrite: true);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public void Only_a_client_agent_may_start_with_a_certificate_from_another_CA(bool isServer, int failures)
    {
        File.Copy(_other.PathOf("ca.pem"), _authority.PathOf("ca.pem"), overwrite: true);
        Assert.Equal(failures, FailuresOf(Start(isServer).Check).Count);
    }

    [Fact]
    public void A_client_agent_reports_that_its_certificate_has_expired()
    {
        (RestartCheck check, AgentTls tls, _) = Start(isServer: false);
        _time.Advance(tls.Validity().Min(static certificate => certificate.NotAfter) - _time.GetUtcNow());
        Assert.Equal(JobKinds.CertificateExpiry.Name, Assert.Single(FailuresOf(check)).Name);
    }

    private (RestartCheck Check, AgentTls Tls, RuntimeConfig Config) Start(bool isServer)
    {
        File.WriteAllText(_authority.PathOf("agent.hcl"), $"""
            data_dir = "{_authority.PathOf("data")}" bind_addr = "127.0.0.1" server = {(isServer ? "true" : "false")} verify_outgoing = true
            ca_file = "{_authority.PathOf("ca.pem")}"
            cert_file = "{_authority.PathOf("own.pem")}" key_file = "{_authority.PathOf("own-key.pem")}"
            """);
        var inputs = new ConfigInputs { Paths = [_authority.PathOf("agent.hcl")] };
        var sources = new ConfigSources(new ConfigLoader(ConfigHost.System()), inputs);
        RuntimeConfig config = sources.Loader.Load(sources.Inputs).Config!;
        var tls = new AgentTls(config.Tls);
        var check = new RestartCheck(() => config, sources, tls, _time);
        check.ReportTo(_jobs);
        return (check, tls, config);
    }

    /// <summary>A change counts when two polls agree.</summary>
    private IReadOnlyList<JobReport> FailuresOf(RestartCheck check)
    {
        check.Poll();
        check.Poll();
        return _jobs.Read().Jobs;
    }
}
