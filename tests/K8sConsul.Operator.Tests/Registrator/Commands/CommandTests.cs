using K8sConsul.Contracts.Client;
using K8sConsul.Registrator.Commands;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Registrator.Tests.Commands;

/// <summary>What a user is told about a wrong call.</summary>
public sealed class CommandTests
{
    [Theory]
    [InlineData("", 2, "Missing required argument for registry URI.")]
    [InlineData("consul://a -internal", 2, "Extra unparsed arguments:\n  -internal\nOptions should come before the registry URI argument.")]
    [InlineData("-nope consul://", 2, "flag provided but not defined: -nope")]
    [InlineData("-ip", 2, "flag needs an argument: -ip")]
    [InlineData("-resync=often consul://", 2, "invalid value \"often\" for flag -resync: parse error")]
    [InlineData("-internal=maybe consul://", 2, "invalid boolean value \"maybe\" for -internal: parse error")]
    [InlineData("-listen 8504 consul://", 2, "invalid value \"8504\" for flag -listen: no address:port")]
    [InlineData("-h", 0, "Usage of consul-registrator:")]
    [InlineData("-deregister=sometimes consul://", 1, "-deregister must be \"always\" or \"on-success\"")]
    [InlineData("-ttl 5 consul://", 1, "-ttl and -ttl-refresh must be specified together or not at all")]
    [InlineData("-ttl 5 --ttl-refresh=5 consul://", 1, "-ttl must be greater than -ttl-refresh")]
    [InlineData("-retry-interval 0 consul://", 1, "-retry-interval must be greater than 0")]
    [InlineData("http://localhost", 1, "unrecognized adapter: http://localhost")]
    [InlineData("consul-tls://localhost:8501", 1, "consul-tls needs CONSUL_CACERT, CONSUL_CLIENT_CERT and CONSUL_CLIENT_KEY")]
    [InlineData("-tags {{ consul://localhost", 1, "-tags: template: tags:1: unclosed action")]
    [InlineData("pods", 1, "set NODE_NAME (from spec.nodeName) or -node: only the pods of one node are registered")]
    [InlineData("pods -namespaces=", 2, "invalid value \"\" for flag -namespaces: not a list of namespaces")]
    [InlineData("pods -rules=[{}]", 2, "invalid value \"[{}]\" for flag -rules: every rule needs namespaces")]
    [InlineData("pods consul://", 2, "unexpected argument: consul://")]
    public async Task A_wrong_call_is_explained(string arguments, int code, string expected)
    {
        using var error = new StringWriter();
        var surroundings = new Surroundings(_ => null, TextWriter.Null, error, NullLoggerFactory.Instance, new FakeTimeProvider());
        int ended = await RegistratorProgram.RunAsync(arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries), surroundings, TestContext.Current.CancellationToken);
        Assert.Equal(code, ended);
        Assert.StartsWith(expected, error.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("consul://", "10.0.0.1:8500")]
    [InlineData("consul://localhost:8500", "localhost:8500")]
    [InlineData("consul://localhost:8500/", "localhost:8500")]
    [InlineData("consul-unix:///run/consul.sock", "unix:///run/consul.sock")]
    public void The_registry_is_the_uris_or_the_environments(string uri, string expected)
    {
        ConsulClientOptions environment = ConsulConnection.FromEnvironment(name => name == "CONSUL_HTTP_ADDR" ? "10.0.0.1:8500" : null);
        Assert.Equal(expected, ConsulConnection.TryParse(uri, environment, out _)!.Address);
    }
}
