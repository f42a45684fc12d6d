using System.Collections.Immutable;
using System.Net;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Compilation;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Tests.Support;

namespace K8sConsul.Proxy.Tests;

public sealed class NoInstanceReasonTests
{
    private static readonly InstanceAddress _address = new(new IPEndPoint(IPAddress.Loopback, 1), "db", "dc1");

    private static readonly Dictionary<string, IReadOnlyList<CatalogInstance>> _catalog = new()
    {
        ["up"] = [new(_address, Weight: 0), new(_address)],
        ["down"] = [new(_address, Weight: 0), new(_address, Weight: 0)],
        ["warning"] = [new(_address, IsPassing: false)],
        [InstanceAbsence.NoSidecar] = [],
        ["newer"] = [],
        ["far"] = [new(_address, Weight: 0) { IsGateway = true, InstancesBehind = 2 }],
        ["far_down"] = [new(_address, Weight: 0) { IsGateway = true }],
        ["far_warning"] = [new(_address, IsPassing: false) { IsGateway = true, InstancesBehind = 1 }],
    };

    [Theory]
    [InlineData("up", null, null)]
    [InlineData("down up", null, null)]
    [InlineData("down", "unhealthy", "down: 0 of 2 instances healthy")]
    [InlineData("warning", "unhealthy", "warning: 0 of 1 instances healthy (OnlyPassing excludes those with a warning)")]
    [InlineData("far", "no_peer_gateway", "far: the peer has no healthy mesh gateway")]
    [InlineData("far_down", "unhealthy", "far_down: 0 of 1 instances healthy")]
    [InlineData("far_warning", "unhealthy", "far_warning: 0 of 1 instances healthy (OnlyPassing excludes those with a warning)")]
    [InlineData("newer", "not_listed", "newer: the catalog lists no instance with a sidecar")]
    [InlineData("late", "not_loaded", "late: the agent has not listed the instances yet")]
    [InlineData("no_sidecar down", "no_sidecar", "no_sidecar: registered without a sidecar; failover to down: 0 of 2 instances healthy")]
    [InlineData("", "unsupported", "ExternalSNI is not supported")]
    public void The_reason_covers_every_target(string targets, string? code, string? text)
    {
        ProxyConfig config = ConfigCompiler.Compile(new ProxyFeed { Service = new() { Kind = "connect-proxy" } });
        var instances = _catalog.ToImmutableDictionary(pair => new InstanceQuery(pair.Key, "dc1"), pair => pair.Value);
        var snapshot = new ProxySnapshot(config, TestCa.Shared.Credentials("web"), instances)
        {
            Absences = instances.Keys.ToImmutableDictionary(query => query, query => NoInstanceReason.OfAbsence(query.Name, query)),
        };
        ClusterConfig[] clusters =
        [
            .. from name in targets.Split(' ', StringSplitOptions.RemoveEmptyEntries)
               select new ClusterConfig(new(name, "dc1"), Protocol.Tcp, "", TimeSpan.Zero) { OnlyPassing = true },
        ];

        NoInstanceReason? reason = snapshot.WhyNoInstance(new Split(100, clusters));

        Assert.Equal((code, text), (reason?.Code, reason?.Text));
    }
}
