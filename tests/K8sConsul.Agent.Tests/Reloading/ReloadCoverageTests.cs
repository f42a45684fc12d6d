using System.Reflection;

namespace K8sConsul.Agent.Tests.Reloading;

/// <summary>
/// Every reloadable key has a test of its effect on a running agent. Such a test is a theory in this folder whose first parameter is
/// named <c>key</c>, or <c>keys</c> for the patterns of <see cref="ReloadedKeys.Matching"/>.
/// </summary>
public sealed class ReloadCoverageTests
{
    /// <summary>These have no effect at the start either: Consul Enterprise has the first, and the two ports open no connections.</summary>
    /// <remarks>The curves are accepted with a warning, and ignored.</remarks>
    private static readonly string[] _withoutEffect =
    [
        "dns_config.prefer_namespace", "tls.defaults.tls_ecdh_curves", "tls.grpc.tls_ecdh_curves", "tls.grpc.verify_outgoing",
        "tls.https.tls_ecdh_curves", "tls.https.verify_outgoing", "tls.internal_rpc.tls_ecdh_curves",
    ];

    [Fact]
    public void Every_reloadable_key_has_a_test_of_its_effect()
    {
        IEnumerable<string> tested = typeof(ReloadCoverageTests).Assembly.GetTypes()
            .Where(static type => type.Namespace == typeof(ReloadCoverageTests).Namespace)
            .SelectMany(static type => type.GetMethods())
            .Where(static method => method.GetParameters() is [{ Name: "key" or "keys" }, ..])
            .SelectMany(static method => method.GetCustomAttributes<InlineDataAttribute>())
            .SelectMany(static row => ReloadedKeys.Matching((string)row.Data[0]!));

        Assert.Equal(_withoutEffect, ReloadedKeys.All.Except(tested, StringComparer.Ordinal));
    }
}
