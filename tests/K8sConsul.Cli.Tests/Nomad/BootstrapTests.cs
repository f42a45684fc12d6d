using System.Text;
using K8sConsul.Cli.Commands.Nomad;
using K8sConsul.Contracts.Client;
using K8sConsul.Proxy;

namespace K8sConsul.Cli.Tests.Nomad;

/// <summary>From Nomad's call of <c>connect envoy -bootstrap</c> to the options of the proxy that reads its output.</summary>
public sealed class BootstrapTests : IDisposable
{
    private const string Sidecar = "-grpc-addr unix://alloc/tmp/consul_grpc.sock -http-addr 127.0.0.1:8500 -admin-bind 127.0.0.2:19001 "
        + "-address 127.0.0.1:19101 -proxy-id web-proxy -bootstrap";

    private readonly TestAuthority _ca = new();

    private string BootstrapFile => _ca.PathOf("envoy_bootstrap.json");

    [Theory]
    [InlineData(null, "unix://alloc/tmp/consul_grpc.sock")]
    [InlineData("/data/1/alloc", "unix:///data/1/alloc/tmp/consul_grpc.sock")]
    public void A_sidecar_reaches_the_socket_of_its_allocation_with_its_token(string? allocation, string address)
    {
        ProxyOptions options = OptionsOf(Sidecar + " -token secret", allocation);

        Assert.Equal(new ConsulClientOptions { Address = address, Token = "secret" }, options.Agent);
        Assert.True(options is { WaitsForRegistration: true, ExitsWhenCutOff: true });
    }

    [Theory]
    [InlineData("", "127.0.0.2:19001", null)]
    [InlineData(" -gateway ingress", "127.0.0.2:19001", "127.0.0.1:19101")]
    [InlineData(" -gateway ingress -admin-bind 127.0.0.2:8443 -address 127.0.0.1:8443", "127.0.0.2:8443", null)]
    [InlineData(" -gateway mesh -admin-bind 127.0.0.2:0 -address 127.0.0.1:0", null, null)]
    public void Only_a_gateway_with_a_port_to_spare_has_a_readiness_listener(string flags, string? admin, string? ready)
    {
        ProxyOptions options = OptionsOf(Sidecar + flags);

        Assert.Equal((admin, ready), (options.AdminAddress?.ToString(), options.ReadyAddress?.ToString()));
    }

    [Theory]
    [InlineData("-ca-file CA", null)]
    [InlineData("-grpc-ca-file CA", "127.0.0.1")]
    [InlineData("-grpc-ca-file CA -http-addr https://agent.example:8501", "agent.example")]
    [InlineData("-grpc-ca-file CA -http-addr [::1]:8501", "::1")]
    [InlineData("-grpc-ca-file CA -http-addr unix:///run/consul.sock", "localhost")]
    [InlineData("-grpc-ca-file CA -grpc-addr 127.0.0.1:8502 -http-addr https://agent.example:8501", null)]
    [InlineData("-grpc-ca-file CA -grpc-addr http://agent.example:8502", null)]
    [InlineData("-grpc-ca-file CA -grpc-addr https://127.0.0.1:8503 -http-addr agent.example:8501", "agent.example")]
    [InlineData("-ca-file CA -grpc-addr https://other.example:8503", "other.example")]
    [InlineData("-grpc-ca-file CA -tls-server-name given", "given")]
    public void TLS_needs_https_or_a_socket_with_a_CA_and_the_file_gets_no_private_key(string flags, string? serverName)
    {
        _ca.Issue("nomad").Dispose();
        string certificate = File.ReadAllText(_ca.PathOf("ca.pem"));
        File.WriteAllText(_ca.PathOf("bundle.pem"), File.ReadAllText(_ca.PathOf("nomad-key.pem")) + "\n" + certificate);
        string client = $"-client-cert {_ca.PathOf("nomad.pem")} -client-key {_ca.PathOf("nomad-key.pem")}";
        flags = flags.Replace("CA", _ca.PathOf("bundle.pem"), StringComparison.Ordinal);

        ConsulClientOptions agent = OptionsOf($"{Sidecar} {client} {flags}").Agent;

        Assert.Equal(
            serverName is null ? (false, "", "") : (true, serverName, certificate), (agent.UseTls, agent.TlsServerName, agent.CaPem));
        Assert.DoesNotContain("PRIVATE", File.ReadAllText(BootstrapFile), StringComparison.Ordinal);
    }

    [Fact]
    public void Config_entries_may_name_files_in_the_directories_of_the_task_and_of_the_option()
    {
        Dictionary<string, string> variables = new(StringComparer.Ordinal)
        {
            ["NOMAD_SECRETS_DIR"] = "/secrets",
            ["NOMAD_TASK_DIR"] = string.Empty,
            ["NOMAD_ALLOC_DIR"] = "/alloc",
        };
        var envoy = EnvoyArguments.Parse(["-tls-dir=/a", "-tls-dir", "/b", "-tls-dir="]);

        Assert.Empty(OptionsOf(Sidecar).TlsDirectories);
        Assert.Equal(
            ["/secrets", "/alloc", "/a", "/b"],
            EnvoyProgram.ReadOptions(BootstrapFile, envoy.TlsDirectories, variables.GetValueOrDefault).TlsDirectories);
    }

    [Fact]
    public void The_token_is_read_again_and_is_kept_while_Nomad_rewrites_the_file()
    {
        ProxyOptions options = OptionsOf(Sidecar + " -token first");
        OptionsOf(Sidecar + " -token second");
        Assert.Equal("second", options.RereadAgent!().Token);

        File.WriteAllText(BootstrapFile, string.Empty);
        Assert.Equal("second", options.RereadAgent().Token);
        File.Delete(BootstrapFile);
        Assert.Equal("second", options.RereadAgent().Token);
    }

    [Theory]
    [InlineData("-sidecar-for web", "Envoy and xDS are not supported")]
    [InlineData("-proxy-id web -bootstrap=false", "Envoy and xDS are not supported")]
    [InlineData("-sidecar-for web -bootstrap", "Envoy and xDS are not supported")]
    [InlineData("-bootstrap", "needs -proxy-id")]
    [InlineData(Sidecar + " -gateway other", "-gateway must be one of")]
    [InlineData(Sidecar + " -namespace team", "Enterprise")]
    [InlineData(Sidecar + " -grpc-addr ftp://a:1", "-grpc-addr must be")]
    [InlineData(Sidecar + " -grpc-addr agent", "missing port")]
    [InlineData(Sidecar + " -grpc-ca-file /no/such.pem", "no such file")]
    public void A_call_that_cannot_be_served_prints_no_file(string arguments, string message)
    {
        (int code, string output, string error) = Run(arguments);

        Assert.Equal((1, string.Empty), (code, output));
        Assert.Contains(message, error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"admin": {}, "node": {"id": "secret"}}""", "cannot read Envoy's")]
    [InlineData("admin: secret", "cannot read Envoy's")]
    [InlineData("""{"this_file_is_for_k8sconsul_use_its_nomad_image_in_place_of_envoy": 2}""", "later release")]
    public void Another_file_is_refused_without_being_quoted(string content, string message)
    {
        File.WriteAllText(BootstrapFile, content);

        FormatException refusal = Assert.Throws<FormatException>(() => EnvoyProgram.ReadOptions(BootstrapFile, [], static _ => null));

        Assert.Contains(message, refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", refusal.Message, StringComparison.Ordinal);
    }

    public void Dispose() => _ca.Dispose();

    private static (int Code, string Output, string Error) Run(string arguments)
    {
        using var output = new MemoryStream();
        using var error = new MemoryStream();
        var terminal = new Terminal(output, error, static () => Stream.Null, static _ => null, TimeProvider.System);
        int code = CommandLine.Run(["connect", "envoy", .. arguments.Split(' ')], terminal);
        return (code, Encoding.UTF8.GetString(output.ToArray()), Encoding.UTF8.GetString(error.ToArray()));
    }

    private ProxyOptions OptionsOf(string arguments, string? allocation = null)
    {
        (int code, string output, string error) = Run(arguments);
        Assert.Equal((0, string.Empty), (code, error));
        File.WriteAllText(BootstrapFile, output);
        return EnvoyProgram.ReadOptions(BootstrapFile, [], name => name == "NOMAD_ALLOC_DIR" ? allocation : null);
    }
}
