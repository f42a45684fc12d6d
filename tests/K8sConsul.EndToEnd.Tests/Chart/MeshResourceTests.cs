using System.Text.Json.Nodes;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;

namespace K8sConsul.Chart.Tests;

public sealed partial class MeshResourceTests(MeshInstallation mesh) : IClassFixture<MeshInstallation>
{
    private const string Defaults = "ServiceDefaults";
    private const string Intentions = "ServiceIntentions";
    private const string Http = "spec: {protocol: http}";

    [Fact]
    public async Task Every_kind_syncs_in_any_order_and_is_not_written_again()
    {
        string manifests = await File.ReadAllTextAsync(Checkout.File("tests/K8sConsul.EndToEnd.Tests/Chart/Testdata/mesh-resources.yaml"));
        await mesh.Server.ApplyAsync(mesh.Namespace, manifests + "---\n" + DocumentedExample(1));
        foreach (Manifest manifest in Manifest.Parse(manifests).Concat(Manifest.Parse(DocumentedExample(1))))
        {
            await mesh.ExpectAsync(manifest.Kind, manifest.Name);
        }

        JsonNode entry = (await mesh.ReadAsync("config/service-intentions/api"))!;
        Assert.Equal("/admin", (string?)entry["Sources"]![0]!["Permissions"]![0]!["HTTP"]!["PathPrefix"]);
        Assert.Equal("dc1", (string?)entry["Meta"]!["consul.hashicorp.com/source-datacenter"]);

        string before = await SyncTimesAsync();
        await CompleteReconcileAsync("first");
        await CompleteReconcileAsync("second");
        Assert.Equal(before, await SyncTimesAsync());

        async Task<string> SyncTimesAsync() => string.Join('\n', await Task.WhenAll(Manifest.Parse(manifests)
            .Select(async one => $"{one.Kind} {(await mesh.GetAsync(one.Kind, one.Name))!.Status!.LastSyncedTime!.Value:O}")));
    }

    [Fact]
    public async Task A_misspelt_field_is_reported_and_the_last_valid_entry_stays()
    {
        await mesh.ApplyAsync(Intentions, "db", Allow("db", "web"));
        await mesh.ExpectAsync(Intentions, "db");
        (string Body, string Cause)[] mistakes =
        [
            ("spec: {destination: {name: db}, sources: [{name: other, action: allow, pear: east}]}", "pear"),
            ("spec: {destinaton: {name: db}}", "spec.destination.name"),
            (Allow("renamed", "other") + "\njwt: {}", "jwt"),
        ];
        foreach ((string body, string cause) in mistakes)
        {
            await mesh.ApplyAsync(Intentions, "db", body);
            Assert.Contains(cause, await mesh.ExpectAsync(Intentions, "db", "InvalidSpec"), StringComparison.Ordinal);
            Assert.Equal("web", await SourceOfAsync("db"));
        }

        await mesh.ApplyAsync(Intentions, "db", Allow("renamed", "web"));
        await mesh.ExpectAsync(Intentions, "db");
        Assert.Null(await SourceOfAsync("db"));
    }

    [Fact]
    public async Task A_duplicate_takes_over_without_a_gap_and_another_namespace_never_does()
    {
        await mesh.ApplyAsync(Intentions, "cart-a", Allow("cart", "first"));
        await mesh.Server.ApplyAsync(
            "default", $"apiVersion: consul.hashicorp.com/v1alpha1\nkind: {Intentions}\nmetadata: {{name: a}}\n{Allow("cart", "foreign")}");
        await mesh.ApplyAsync(Intentions, "cart-b", Allow("cart", "second"));
        await mesh.ExpectAsync(Intentions, "cart-a");
        await mesh.ExpectAsync(Intentions, "cart-b", "Duplicate");
        long created = await CreateIndexAsync();

        await mesh.DeleteAsync(Intentions, "cart-a");
        await mesh.ExpectAsync(Intentions, "cart-b");
        Assert.Equal(("second", created), (await SourceOfAsync("cart"), await CreateIndexAsync()));
        Assert.Matches("False .* does not belong", await mesh.Server.KubectlAsync("get", "service-intentions", "-o", "wide"));

        async Task<long> CreateIndexAsync() => (long)(await mesh.ReadAsync("config/service-intentions/cart"))!["CreateIndex"]!;
    }

    [Fact]
    public async Task A_gateway_entry_that_its_pods_cannot_serve_is_stored_and_reported()
    {
        const string Ingress = "IngressGateway";
        mesh.Cluster.Spec.Gateways = new GatewaysSpec { Ingress = [new() { Name = "side-door" }] };
        await mesh.ApplyAsync(Ingress, "side-door", "spec: {listeners: [{port: 9000, services: [{name: till}]}]}");
        Assert.Contains("9000", await mesh.ExpectAsync(Ingress, "side-door", "GatewayMismatch"), StringComparison.Ordinal);
        Assert.NotNull(await mesh.ReadAsync("config/ingress-gateway/side-door"));

        mesh.Cluster.Spec.Gateways = null;
        await mesh.ExpectAsync(Ingress, "side-door");
    }

    [Fact]
    public async Task A_foreign_entry_is_taken_over_only_on_request_and_with_equal_content()
    {
        const string Migrate = "annotations: {consul.hashicorp.com/migrate-entry: 'true'}";
        await WriteDefaultsAsync("manual", "grpc");
        await mesh.ApplyAsync(Defaults, "manual", Http);
        await mesh.ExpectAsync(Defaults, "manual", "ExternallyManagedConfigError");
        await mesh.DeleteAsync(Defaults, "manual");
        await CompleteReconcileAsync("third");
        await mesh.ApplyAsync(Defaults, "manual", Http, Migrate);
        await mesh.ExpectAsync(Defaults, "manual", "MigrationFailedError");
        await mesh.ApplyAsync(Defaults, "manual", "spec: {protocol: grpc}", Migrate);
        await mesh.ExpectAsync(Defaults, "manual");
        await mesh.DeleteAsync(Defaults, "manual");
        await ExpectProtocolAsync("manual", null);
    }

    [Fact]
    public async Task Drift_a_restore_and_a_deletion_without_the_operator_are_repaired()
    {
        await mesh.ApplyAsync(Defaults, "old", Http);
        await mesh.ExpectAsync(Defaults, "old");
        byte[] snapshot = await mesh.Consul.GetByteArrayAsync("/v1/snapshot");
        await mesh.ApplyAsync(Defaults, "new", Http);
        await mesh.ExpectAsync(Defaults, "new");
        await mesh.WhileStoppedAsync(async () =>
        {
            await WriteDefaultsAsync("new", "tcp");
            await mesh.DeleteAsync(Defaults, "old");
            Assert.Null(await mesh.GetAsync(Defaults, "old"));
        });
        await ExpectProtocolAsync("new", "http");
        await ExpectProtocolAsync("old", null);

        await mesh.PutAsync("snapshot", new ByteArrayContent(snapshot));
        await ExpectProtocolAsync("new", "http");
        await ExpectProtocolAsync("old", null);
    }

    [Fact]
    public async Task Writes_and_deletions_wait_for_related_entries_but_a_finalizer_does_not()
    {
        await mesh.ApplyAsync("ServiceSplitter", "pay", "spec: {splits: [{weight: 100}]}");
        await mesh.ExpectAsync("ServiceSplitter", "pay", "ConsulAgentError");
        await mesh.ApplyAsync(Defaults, "pay", Http, "finalizers: [finalizers.consul.hashicorp.com]");
        await mesh.ExpectAsync("ServiceSplitter", "pay");

        await mesh.DeleteAsync(Defaults, "pay");
        await mesh.UntilAsync("the resource is gone", async () => await mesh.GetAsync(Defaults, "pay") is null);
        var blocked = new Selection(Fields: "reason=DeletionBlocked");
        await mesh.UntilAsync("the entry is reported", async () =>
            (await mesh.Api.ListAsync(KubeResources.Events, mesh.Namespace, blocked, default)).Items.Count > 0);
        await mesh.DeleteAsync("ServiceSplitter", "pay");
        await ExpectProtocolAsync("pay", null);
    }

    [Fact]
    public async Task A_Registration_is_in_the_catalog_while_it_exists()
    {
        foreach (string checkId in (string[])["billing-up", "renamed"])
        {
            await mesh.Server.ApplyAsync(mesh.Namespace, DocumentedExample(2).Replace("billing-up", checkId, StringComparison.Ordinal));
            await mesh.ExpectAsync("Registration", "billing");
            JsonNode check = Assert.Single((await mesh.ReadAsync("health/checks/billing"))!.AsArray())!;
            Assert.Equal((checkId, "10s"), ((string?)check["CheckID"], (string?)check["Definition"]!["Interval"]));
        }

        await mesh.DeleteAsync("Registration", "billing");
        await mesh.UntilAsync("it is deregistered", async () => await mesh.ReadAsync("catalog/service/billing") is JsonArray { Count: 0 });
    }

    [Fact]
    public async Task Another_release_leaves_the_CRDs_alone()
    {
        var chart = Charts.Deploy(mesh.Server, await mesh.Server.CreateNamespaceAsync(), "--set", "crds.mesh=true", "--dry-run=server");
        Assert.Empty(chart.OfKind("CustomResourceDefinition"));
        Assert.Equal(["crds.mesh"], chart.Warned);
    }

    private static string DocumentedExample(int number) =>
        File.ReadAllText(Checkout.File("docs/guides/mesh-resources.md")).Split("```yaml\n")[number].Split("```")[0];

    private static string Allow(string destination, string source) =>
        $"spec: {{destination: {{name: {destination}}}, sources: [{{name: {source}, action: allow}}]}}";

    /// <summary>A new resource gets its status only after a reconcile of all.</summary>
    private async Task CompleteReconcileAsync(string name)
    {
        await mesh.ApplyAsync(Defaults, name, Http);
        await mesh.ExpectAsync(Defaults, name);
    }

    private async Task<string?> SourceOfAsync(string destination) =>
        (string?)(await mesh.ReadAsync("config/service-intentions/" + destination))?["Sources"]![0]!["Name"];

    private Task WriteDefaultsAsync(string name, string protocol) =>
        mesh.PutAsync("config", new StringContent($$"""{"Kind": "service-defaults", "Name": "{{name}}", "Protocol": "{{protocol}}"}"""));

    private Task ExpectProtocolAsync(string name, string? protocol) => mesh.UntilAsync(
        $"{name} has {protocol ?? "no entry"}",
        async () => (string?)(await mesh.ReadAsync("config/service-defaults/" + name))?["Protocol"] == protocol);
}
