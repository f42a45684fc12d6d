using K8sConsul.Agent.Configuration;

namespace K8sConsul.Agent.Tests.Configuration;

public sealed class GrpcSettingsTests
{
    private const string Everywhere = """client_addr = "0.0.0.0" ports { grpc = 8502, grpc_tls = 8503 } """;

    [Theory]
    [InlineData("", "", "")]
    [InlineData("""addresses { grpc = "unix:///a.sock", grpc_tls = "unix:///b.sock" }""", "", "")]
    [InlineData("""addresses { grpc = "0.0.0.0", grpc_tls = "0.0.0.0" }""", "", "")]
    [InlineData("ports { grpc = 8502, grpc_tls = 8503 }", "127.0.0.1:8502", "127.0.0.1:8503")]
    [InlineData(Everywhere + """acl { enabled = true, default_policy = "deny" }""", "127.0.0.1:8502", "0.0.0.0:8503")]
    [InlineData(Everywhere + "tls { grpc { verify_incoming = true } }", "127.0.0.1:8502", "0.0.0.0:8503")]
    [InlineData(Everywhere + """addresses { grpc_tls = "::1" }""", "127.0.0.1:8502", "[::1]:8503")]
    [InlineData("""client_addr = "::" ports { grpc = 8502 }""", "127.0.0.1:8502", "")]
    [InlineData("""client_addr = "10.0.0.1 ::1 127.0.0.7" ports { grpc = 8502 }""", "[::1]:8502 127.0.0.7:8502", "")]
    public void The_ports_are_closed_unless_configured_and_plain_text_stays_on_loopback(string settings, string plain, string secure)
    {
        ConfigOutcome outcome = Load(settings);

        Assert.Empty(outcome.Warnings);
        AddressConfig addresses = outcome.Config!.Addresses;
        Assert.Equal((plain, secure), (string.Join(' ', addresses.Grpc), string.Join(' ', addresses.GrpcTls)));
    }

    [Theory]
    [InlineData(Everywhere, "127.0.0.1:8502 127.0.0.1:8503", "only on loopback")]
    [InlineData(Everywhere + "verify_incoming = true", "127.0.0.1:8502 127.0.0.1:8503", "only on loopback")]
    [InlineData(Everywhere + """acl { enabled = true, default_policy = "allow" }""", "127.0.0.1:8502 127.0.0.1:8503", "only on loopback")]
    [InlineData(Everywhere + """addresses { grpc_tls = "10.0.0.1" }""", "127.0.0.1:8502 10.0.0.1:8503", "anyone who reaches the port")]
    [InlineData("""addresses { grpc = "10.0.0.1" } ports { grpc = 8502 }""", "10.0.0.1:8502", "in plain text")]
    [InlineData("""ports { grpc = 8502 } tls { grpc { cert_file = "a.pem" } }""", "127.0.0.1:8502", "tls.grpc has no effect")]
    public void Unprotected_keys_leave_loopback_only_on_request_and_with_a_warning(string settings, string listeners, string warning)
    {
        ConfigOutcome outcome = Load(settings);

        AddressConfig addresses = outcome.Config!.Addresses;
        Assert.Equal(listeners, string.Join(' ', addresses.Grpc.Concat(addresses.GrpcTls)));
        Assert.Contains(warning, Assert.Single(outcome.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ports { grpc_tls = 70000 }", "invalid port")]
    [InlineData("""ports { grpc_tls = 8503 } addresses { grpc_tls = "nowhere" }""", "invalid ip address")]
    [InlineData("""ports { grpc_tls = 8503 } tls { grpc { tls_cipher_suites = "none" } }""", "unsupported cipher")]
    public void A_mistake_that_an_earlier_release_ignored_only_closes_the_port(string settings, string reason)
    {
        ConfigOutcome outcome = Load(settings);

        Assert.Empty(outcome.Config!.Addresses.GrpcTls);
        Assert.Contains(reason, Assert.Single(outcome.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("verify_incoming = true", false, false)]
    [InlineData("tls { defaults { verify_incoming = true } }", true, true)]
    [InlineData("tls { defaults { verify_incoming = true } grpc { verify_incoming = false } }", false, false)]
    [InlineData("tls { grpc { verify_incoming = true } }", true, false)]
    public void Only_the_sections_of_tls_ask_for_client_certificates(string settings, bool verifies, bool warns)
    {
        ConfigOutcome outcome = Load("ports { grpc_tls = 8503 } " + settings);

        Assert.Equal(verifies, outcome.Config!.Tls.Grpc.VerifyIncoming);
        Assert.Equal(warns, outcome.Warnings.Any(static line => line.Contains("tls.grpc.verify_incoming", StringComparison.Ordinal)));
    }

    private static ConfigOutcome Load(string settings) => new ConfigLoader(FakeHost.Usual()).Load(
        new ConfigInputs { HclFragments = ["data_dir = \"d\" bind_addr = \"127.0.0.1\"", settings] });
}
