using System.Text.Json;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;

namespace K8sConsul.Operator.Tests.Reconciliation;

/// <summary>Every field of the spec is changed on a running cluster: it takes effect or is refused, and can be undone.</summary>
[CiTier]
public sealed class SpecChangeTests
{
    private static readonly (string Field, string Value)[] PodChanges =
    [
        ("config", "{disable_coordinates: true}"), ("env", "{A: b}"), ("nodeSelector", "{a: b}"), ("tolerations", "[{key: a}]"),
        ("priorityClassName", "system-node-critical"), ("annotations", "{a: b}"), ("labels", "{c: d}"), ("extraArgs", "[-rejoin]"),
        ("resources", "{limits: {memory: 1Gi}}"), ("podTemplate", "{spec: {containers: [{name: sidecar, image: s}]}}"),
    ];

    /// <summary>Changes that need only new objects and a rolling restart.</summary>
    private static readonly (string Field, string Value)[] RollingChanges =
    [
        ("image", "next"), ("imagePullPolicy", "Always"), ("imagePullSecrets", "[{name: a}]"), ("openShift", "true"),
        ("logLevel", "debug"), ("logJson", "true"), ("recursors", "[192.0.2.53]"), ("ui.enabled", "true"),
        ("metrics.enabled", "true"), ("metrics.retentionTime", "5m"), ("tracing.endpoint", "'http://collector'"),
        .. PodChanges.SelectMany(change => new[] { ("servers." + change.Field, change.Value), ("agents." + change.Field, change.Value) }),
        ("servers.affinity", "{podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone}]}}"),
        ("servers.topologySpreadConstraints", "[{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule}]"),
        ("servers.maxUnavailable", "0"), ("agents.hostPort", "true"), ("agents.dataDirectoryHostPath", "/var/lib/consul"),
        ("registrator.args", "[-explicit]"), ("registrator.rules", "[{namespaces: [a]}]"), ("registrator.resources", "{limits: {cpu: 1}}"),
        ("acl.defaultPolicy", "allow"), ("tls.httpsOnly", "true"), ("dns.type", "NodePort"), ("dns.annotations", "{a: b}"),
        ("federation.expose", "NodePort"), ("federation.annotations", "{a: b}"), ("agents.maxUnavailable", "10%"),

        // It comes last, because the StatefulSet is then created again with a new claim template.
        ("labels", "{a: b}"),
    ];

    private static readonly (string Field, string Value)[] Removals =
    [
        ("agents.join", "[elsewhere]"), ("registrator.enabled", "false"), ("agents.enabled", "false"), ("dns.forwarding", "'off'"),
        ("dns.enabled", "false"),
    ];

    /// <summary>Fields whose change is staged or refused, or reaches only new pods of the mesh or other resources. Each has a test of its own.</summary>
    private static readonly string[] StagedFields =
    [
        "datacenter", "domain", "paused", "servers.updatePartition", "dns.clusterIP", "tls.verify",
        "hibernated", "rollout.canarySeconds", "rollout.trial", "peering.dedicatedPort",
        "migration.source", "migration.join", "migration.tlsServerName",
        "machines.enabled", "machines.expose", "machines.address", "machines.annotations",
        "servers.replicas", "servers.storage.size", "servers.storage.storageClassName", "servers.storage.retention",
        "gossip.encryption", "gossip.secretName", "gossip.secretKey", "federation.join", "federation.primaryDatacenter",
        "acl.enabled", "acl.secretName", "acl.secretKey", "acl.serviceSync.nodeName",
        "clusterDomain", "tls.mode", "tls.extraDnsNames", "tls.extraIpAddresses", "tls.serverSecretName", "tls.agentSecretName",
        "tls.caCert.secretName", "tls.caCert.secretKey", "tls.caKey.secretName", "tls.caKey.secretKey",
        "mesh.enabled", "mesh.identities", "mesh.namespaces", "mesh.defaultNamespace", "mesh.transparentProxy", "mesh.resources",
        "mesh.ca.provider", "mesh.ca.vault.address", "mesh.ca.vault.role", "mesh.ca.vault.authMethodPath", "mesh.ca.vault.rootPkiPath",
        "mesh.ca.vault.intermediatePkiPath", "mesh.ca.vault.namespace", "mesh.ca.vault.caCert.secretName", "mesh.ca.vault.caCert.secretKey",
        "access", "audit.enabled", "audit.exclude", "externalChecks.enabled", "externalChecks.allowedTargets", "externalChecks.maxChecks",
        "mesh.injectByDefault", "mesh.namespaceSelector.matchLabels", "mesh.namespaceSelector.matchExpressions", "registrator.readinessGate",
        "peering.enabled", "peering.expose", "peering.addresses", "peering.annotations", "gateways.terminating", "gateways.ingress",
        .. FieldsOf(typeof(MeshGatewaySpec)).Select(field => "gateways.mesh." + field),
    ];

    [Fact]
    public void Every_field_is_listed() => Assert.Empty(
        FieldsOf(typeof(ConsulClusterSpec)).Except(StagedFields).Except(RollingChanges.Concat(Removals).Select(change => change.Field)));

    [Fact]
    [FullTier(Part.Controllers)]
    public async Task Each_change_takes_effect_and_all_can_be_undone()
    {
        using TestCluster cluster = await TestCluster.RunningAsync("acl: {enabled: true}, tls: {mode: auto}");
        ConsulClusterSpec original = cluster.Entity.Spec;
        string initial = await ObjectsAsync(cluster);
        await ChangeEachAsync(cluster, RollingChanges);
        await cluster.SettleAsync();
        await ChangeEachAsync(cluster, Removals);

        cluster.Entity.Spec = original;
        await cluster.ReplaceAsync(ConsulCluster.Resource, cluster.Entity);
        await cluster.SettleAsync();

        // The write that ends a rollout causes one more round, which deletes the ConfigMap of the former template.
        await cluster.ReconcileAsync();
        Assert.Equal(initial, TestCluster.WithoutHashes(await ObjectsAsync(cluster)));
    }

    [Fact]
    [FullTier(Part.Controllers)]
    public async Task A_mistake_is_reported_changes_no_object_and_can_be_undone()
    {
        using TestCluster cluster = await TestCluster.RunningAsync("acl: {enabled: true}, tls: {mode: auto}");
        string initial = await ObjectsAsync(cluster);
        (string Field, string Value, string Reason, string Text)[] mistakes =
        [
            ("servers", "{config: {log_json: true}, resources: {requests: {cpu: 2}, limits: {cpu: 1}}}", "StatefulSetFailed", "cpu"),
            ("servers.podTemplate", "{spec: {hostAlias: []}}", "InvalidSpec", "spec.hostAlias"),
            ("servers.annotations", "{k8sconsul.io/recovery: a b}", "InvalidSpec", "k8sconsul.io/recovery"),
            ("servers.storage.size", "0", "InvalidSpec", "greater than zero"),
            ("agents.tolerations", "[{operator: Sometimes}]", "AgentsFailed", "Sometimes"),
            ("labels", "{a: not valid}", "ServiceAccountsFailed", "not valid"),
            ("dns.clusterIP", "10.96.0.7", "ServicesFailed", "may not change"),
            ("gossip.secretName", "absent", "SecretMissing", "absent"),
            ("acl.secretName", "absent", "TokenMissing", "absent"),
            ("tls.extraIpAddresses", "[here]", "InvalidSpec", "not an IP address"),
            ("tls.extraDnsNames", "[a b]", "InvalidSpec", "not a DNS name"),
        ];
        foreach ((string field, string value, string reason, string text) in mistakes)
        {
            await cluster.ChangeAsync(PatchOf(field, value));
            await cluster.RunAsync(1);
            await cluster.AssertReportsAsync(reason, text);
            Assert.Equal(initial, await ObjectsAsync(cluster));
            await cluster.ChangeAndSettleAsync(PatchOf(field, "null"));
        }

        Assert.Equal(3, cluster.Nodes.ServerStarts);
    }

    [Fact]
    public async Task The_API_server_rejects_wrong_types_and_immutable_fields_but_not_a_corrected_domain()
    {
        using TestCluster cluster = await TestCluster.RunningAsync("domain: a..b, servers: {replicas: 1}");
        await cluster.ChangeAndSettleAsync("domain: consul");
        Assert.Equal("consul", cluster.Status.Domain);

        string[] rejected =
        [
            "domain: other", "datacenter: other", "agents: {tolerations: [{value: true}]}", "imagePullSecrets: [{name: 1}]",
            "servers: {affinity: {nodeAffinity: []}}", "servers: {topologySpreadConstraints: [{maxSkew: one}]}",
            "agents: {maxUnavailable: 0}", "agents: {maxUnavailable: 101%}",
        ];
        foreach (string spec in rejected)
        {
            Assert.Equal("Invalid", (await Assert.ThrowsAsync<KubeApiException>(() => cluster.ChangeAsync(spec))).Reason);
        }

        // What the operator finds where the API server does not enforce the rules.
        await cluster.PatchAsync(ConsulCluster.Resource, "consul", "status: {datacenter: first}", "status");
        await cluster.ReconcileAsync();
        await cluster.AssertReportsAsync("ImmutableField", "set it back to first");
    }

    [Fact]
    [FullTier(Part.Controllers)]
    public async Task A_rollout_stops_at_a_pause_a_partition_and_the_first_broken_server()
    {
        using TestCluster cluster = await TestCluster.RunningAsync();
        await cluster.ChangeAsync("paused: true, image: next, servers: {updatePartition: 2}");
        await cluster.RunAsync(2);
        Assert.Equal(("Paused", 3), (cluster.Status.Phase, cluster.Nodes.ServerStarts));

        await cluster.ChangeAndSettleAsync("paused: false");
        Assert.Equal(4, cluster.Nodes.ServerStarts);

        await cluster.ChangeAsync("image: broken, servers: {updatePartition: 0}");
        await cluster.RunAsync(5);
        Assert.Equal("2/3", cluster.Status.Ready);
        Assert.Matches("consul-server-. crashes", cluster.Status.Message);
        await cluster.ChangeAndSettleAsync("image: null");
    }

    [Fact]
    [FullTier(Part.Controllers)]
    public async Task HTTP_stays_closed_while_verification_is_turned_on()
    {
        using TestCluster cluster = await TestCluster.RunningAsync("tls: {mode: auto, verify: false, httpsOnly: true}");
        await cluster.ChangeAsync("tls: {verify: true}");
        await cluster.ReconcileAsync();

        Assert.Equal("VerifyOutgoing", cluster.Status.Tls!.Stage);
        Assert.DoesNotContain((await cluster.ServerTemplateAsync()).Spec.Containers[0].Ports, port => port.Name == "http");
    }

    [Fact]
    public async Task The_production_example_is_accepted_and_becomes_Ready()
    {
        using TestCluster cluster = await TestCluster.CreateAsync();
        await cluster.Server.ApplyAsync(cluster.Namespace, await File.ReadAllTextAsync(Checkout.File("crds/examples/production.yaml")));

        // The CoreDNS configuration of this API server belongs to other tests, and the scripted servers have no auth methods.
        await cluster.ChangeAndSettleAsync("dns: {forwarding: 'off'}, mesh: {enabled: false}");
        Assert.Equal(("On", "True"), (cluster.Status.AclStage, cluster.Condition("SpecApplied").Status));
    }

    private static async Task ChangeEachAsync(TestCluster cluster, (string Field, string Value)[] changes)
    {
        string before = await ObjectsAsync(cluster);
        foreach ((string field, string value) in changes)
        {
            await cluster.ChangeAsync(PatchOf(field, value));
            await cluster.ReconcileAsync();
            string after = await ObjectsAsync(cluster);
            Assert.True(cluster.Condition("SpecApplied").Status == "True", $"{field}: {cluster.Status.Message}");
            Assert.True(after != before, $"{field} has no effect");
            before = after;
        }
    }

    private static string PatchOf(string field, string value) =>
        field.Split('.', 2) is [var parent, var rest] ? $"{parent}: {{{PatchOf(rest, value)}}}" : $"{field}: {value}";

    private static async Task<string> ObjectsAsync(TestCluster cluster) => string.Join('\n', (string?[])
    [
        KubeJson.Serialize(await cluster.ServerTemplateAsync()),
        .. (await cluster.ListAsync(KubeResources.DaemonSets)).Select(agents => KubeJson.Serialize(agents.Spec)),
        .. (await cluster.ListAsync(KubeResources.PodDisruptionBudgets)).Select(budget => KubeJson.Serialize(budget.Spec)),
        .. (await cluster.ListAsync(KubeResources.ConfigMaps)).SelectMany(map => map.Data.Values),
        .. (await cluster.ListAsync(KubeResources.Services)).Select(it => $"{it.Spec.Type} {it.Metadata.Annotations?.Count}"),
        cluster.Condition("DnsForwarding").Reason == "Off" ? "no forwarding" : null,
    ]);

    private static IEnumerable<string> FieldsOf(Type type) => type.GetProperties().SelectMany(property =>
    {
        string name = JsonNamingPolicy.CamelCase.ConvertName(property.Name);
        return property.PropertyType.Assembly == type.Assembly ? FieldsOf(property.PropertyType).Select(it => $"{name}.{it}") : [name];
    });
}
