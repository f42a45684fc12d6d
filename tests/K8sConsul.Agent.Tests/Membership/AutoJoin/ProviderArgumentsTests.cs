using K8sConsul.Agent.Configuration;

namespace K8sConsul.Agent.Tests.Membership.AutoJoin;

/// <summary>The texts are those of Consul 1.8.7 for the same entries, but for the advice about quotes.</summary>
public sealed class ProviderArgumentsTests
{
    [Theory]
    [InlineData("provider=k8s", "provider=k8s")]
    [InlineData(" provider=k8s  namespace=a ", "provider=k8s|namespace=a")]
    [InlineData("provider=k8s label_selector=\"app = consul,tier in (a, b)\" namespace=x", "provider=k8s|label_selector=app = consul,tier in (a, b)|namespace=x")]
    [InlineData("provider=\"k8s\"a=b\"c", "provider=k8s|a=b\"c")]
    [InlineData("""provider=k8s a="b\"c" d=e""", "provider=k8s|a=b\"c|d=e")]
    public void Arguments_are_read(string entry, string expected)
    {
        Assert.Null(ProviderArguments.Parse(entry, out Dictionary<string, string> arguments));
        Assert.Equal(expected, string.Join('|', arguments.Select(argument => $"{argument.Key}={argument.Value}")));
    }

    [Theory]
    [InlineData("provider=k8s a", "a: missing '='")]
    [InlineData("provider=k8s a b=c", "a: missing '='")]
    [InlineData("foo provider=k8s", "foo: missing '='")]
    [InlineData("provider=", "provider: missing value")]
    [InlineData("provider=k8s a=\"b", "a: unbalanced quotes")]
    [InlineData("""provider=k8s a="b\""", "a: unbalanced quotes")]
    [InlineData("""provider=k8s a="b\qc" """, "a: invalid syntax")]
    [InlineData("provider=k8s a=b=c", "a: a value with '=' needs quotes")]
    [InlineData("provider=k8s a=b a=c", "a: duplicate key")]
    public void Mistakes_are_named(string entry, string expected)
    {
        Assert.Equal(expected, ProviderArguments.Parse(entry, out _));
    }
}
