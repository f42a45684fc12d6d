using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Chart.Tests;

/// <summary>The other side of each peering is a second real server.</summary>
public sealed partial class MeshResourceTests
{
    private const string Acceptor = "PeeringAcceptor";
    private const string Dialer = "PeeringDialer";
    private const string Version2 = "annotations: {consul.hashicorp.com/peering-version: '2'}";

    [Fact]
    public async Task An_acceptor_keeps_a_valid_token_in_its_Secret_and_reports_the_peering()
    {
        AgentProcess peer = await mesh.PeerAsync();
        await mesh.ApplyAsync(Acceptor, "west", SecretSpec("west-token"));
        await mesh.ExpectAsync(Acceptor, "west");
        await ExpectStateAsync(Acceptor, "west", "Pending");
        string first = await TokenAsync("west-token");

        // As if the operator had stopped between generating a token and storing it.
        await mesh.WhileStoppedAsync(async () =>
        {
            JsonNode meta = (await mesh.ReadAsync("peering/west"))!["Meta"]!;
            meta["k8s-token"] = "lost";
            await PostAsync(mesh.Consul, "token", new { PeerName = "west", Meta = meta });
        });
        await mesh.UntilAsync("the token is replaced", async () => await TokenAsync("west-token") != first);
        string second = await TokenAsync("west-token");
        await PostAsync(peer.Http, "establish", new { PeerName = "accepting", PeeringToken = second });
        await ExpectStateAsync(Acceptor, "west", "Active");
        Assert.Equal(second, await TokenAsync("west-token"));

        (await peer.Http.DeleteAsync("/v1/peering/accepting")).EnsureSuccessStatusCode();
        await ExpectStateAsync(Acceptor, "west", "Terminated");
        await mesh.ApplyAsync(Acceptor, "west", SecretSpec("west-token"), Version2);
        await ExpectStateAsync(Acceptor, "west", "Pending");
        Assert.NotEqual(second, await TokenAsync("west-token"));

        await mesh.WhileStoppedAsync(() => mesh.DeleteAsync(Acceptor, "west"));
        await mesh.UntilAsync("the peering is deleted", async () => await mesh.ReadAsync("peering/west") is null);
    }

    [Fact]
    public async Task An_acceptor_takes_back_a_Secret_that_was_restored_without_its_owner()
    {
        await mesh.ApplyAsync(Acceptor, "restored", SecretSpec("restored-token"));
        await mesh.ExpectAsync(Acceptor, "restored");
        string token = await TokenAsync("restored-token");

        var orphaned = new JsonObject { ["metadata"] = new JsonObject { ["ownerReferences"] = null } };
        await mesh.Api.MergeAsync(KubeResources.Secrets, mesh.Namespace, "restored-token", orphaned, default);

        await mesh.UntilAsync("the Secret has its owner", async () =>
            (await mesh.Api.GetAsync(KubeResources.Secrets, mesh.Namespace, "restored-token", default))!.GetController() is not null);
        Assert.Equal(token, await TokenAsync("restored-token"));
    }

    [Fact]
    public async Task A_dialer_uses_each_token_once()
    {
        AgentProcess peer = await mesh.PeerAsync();
        await mesh.ApplyAsync(Dialer, "east", SecretSpec("east-token"));
        await mesh.ExpectAsync(Dialer, "east", "TokenMissing");
        await SetTokenAsync("no token");
        await mesh.ExpectAsync(Dialer, "east", "EstablishFailed");
        await ExpectStateAsync(Dialer, "east", "NotEstablished");

        await SetNewTokenAsync();
        await ExpectStateAsync(Dialer, "east", "Active");
        JsonNode there = (await peer.Http.GetFromJsonAsync<JsonNode>("/v1/peering/dialing"))!;
        Assert.Equal(("ACTIVE", mesh.PeeringAddress), ((string?)there["State"], (string?)there["PeerServerAddresses"]![0]));

        // As if the operator had stopped before it wrote the status.
        string id = await IdAsync();
        await mesh.WhileStoppedAsync(() => mesh.Server.KubectlAsync(
            "-n", mesh.Namespace, "patch", "peeringdialer/east", "--subresource=status", "--type=merge", """-p={"status": null}"""));
        await mesh.ExpectAsync(Dialer, "east");
        Assert.Equal(id, await IdAsync());

        await mesh.ApplyAsync(Dialer, "east", SecretSpec("east-token"), Version2);
        await mesh.ExpectAsync(Dialer, "east", "TokenMissing");
        await ExpectStateAsync(Dialer, "east", "Active");
        await SetNewTokenAsync();
        await mesh.ExpectAsync(Dialer, "east");
        Assert.NotEqual(id, await IdAsync());

        await mesh.DeleteAsync(Dialer, "east");
        await mesh.UntilAsync("the peering is deleted", async () => await mesh.ReadAsync("peering/east") is null);

        async Task<string> IdAsync() => (string)(await mesh.ReadAsync("peering/east"))!["ID"]!;

        async Task SetNewTokenAsync() =>
            await SetTokenAsync((string)(await PostAsync(peer.Http, "token", new { PeerName = "dialing" }))["PeeringToken"]!);

        Task SetTokenAsync(string token) => mesh.Server.ApplyAsync(
            mesh.Namespace, $"{{apiVersion: v1, kind: Secret, metadata: {{name: east-token}}, stringData: {{data: '{token}'}}}}");
    }

    [Fact]
    public async Task A_peering_resource_takes_over_nothing()
    {
        await PostAsync(mesh.Consul, "token", new { PeerName = "manual" });
        await mesh.ApplyAsync(Acceptor, "manual", SecretSpec("manual-token"));
        await mesh.ApplyAsync(Acceptor, "clash", SecretSpec("consul-consul-acl"));
        await mesh.ApplyAsync(Acceptor, "misnamed", SecretSpec("Not_A_Name"));
        await mesh.ExpectAsync(Acceptor, "manual", "ExternallyManagedConfigError");
        await mesh.ExpectAsync(Acceptor, "clash", "NameConflict");
        await mesh.ExpectAsync(Acceptor, "misnamed", "ReconcileFailed");
        Assert.Null(await mesh.ReadAsync("peering/misnamed"));

        await Task.WhenAll(
            mesh.DeleteAsync(Acceptor, "manual"), mesh.DeleteAsync(Acceptor, "clash"), mesh.DeleteAsync(Acceptor, "misnamed"));
        await CompleteReconcileAsync("after-peerings");
        Assert.NotNull(await mesh.ReadAsync("peering/manual"));
    }

    private static string SecretSpec(string name) => $"spec: {{peer: {{secret: {{name: {name}, key: data, backend: kubernetes}}}}}}";

    private static async Task<JsonNode> PostAsync(HttpClient server, string action, object body)
    {
        using HttpResponseMessage response = await server.PostAsJsonAsync("/v1/peering/" + action, body, JsonSerializerOptions.Default);
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonNode.Parse(text)!;
    }

    private async Task<string> TokenAsync(string secret) =>
        Encoding.UTF8.GetString((await mesh.Api.GetAsync(KubeResources.Secrets, mesh.Namespace, secret, default))!.Data["data"]);

    private Task ExpectStateAsync(string kind, string name, string state) => mesh.UntilAsync($"{kind} {name} is {state}", async () =>
    {
        V1Condition? active = (await mesh.GetAsync(kind, name))!.Status?.Conditions?.FirstOrDefault(one => one.Type == "Active");
        return (active?.Reason, active?.Status) == (state, state == "Active" ? "True" : "False");
    });
}
