using System.Net.Http.Json;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Tests.Reconciliation;

namespace K8sConsul.Operator.Tests.Injection;

/// <summary>Tokens of a real API server log in at a real Consul server.</summary>
[Tier(Tier.Ci)]
public sealed class MeshLoginTests : NamespaceTest
{
    private const string Audience = "k8sconsul.io/east/consul";
    private const string Acl = """-hcl=acl { enabled = true default_policy = "deny" tokens { initial_management = "root" } }""";

    private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-login-").FullName;

    [Fact]
    public async Task The_servers_grant_exactly_the_identities_that_the_webhook_admits()
    {
        await using var agent = new AgentProcess("server", _folder, "-server", "-bootstrap", Acl);
        await agent.StartWithLeaderAsync();
        using ConsulClient client = ConsulClient.TryCreate(new() { Address = $"127.0.0.1:{agent.HttpPort}", Token = "root" }, out _)!;
        using KubeApi unprivileged = KubeApi.Connect("test", await NamespacedKubeconfigAsync());
        var writer = new MeshLoginWriter(unprivileged, new ScriptedConsul { Server = client });
        string other = Namespace + "-b";
        string[] namespaces = [Namespace, other, other + "-sidecar-proxy", Namespace + "-outside"];
        string[] accounts = ["web", "cart", "default", "consul", "web--" + other, "web-sidecar-proxy", "a.b"];
        var identities = new MeshIdentities("east/consul", Namespace, [new("cart", other, "cart")], HasAcls: true, namespaces[..3]);
        await writer.EnsureAsync("", identities with { Grants = [new("web", other, "web")] }, default);
        await writer.EnsureAsync("", identities, default);

        string[] names = [.. accounts, .. accounts.SelectMany(_ => namespaces, (account, space) => $"{account}--{space}")];
        IEnumerable<(string, string)> pods =
            namespaces.SelectMany((space, index) => (index < 2 ? accounts : ["web"]).Select(account => (space, account)));
        List<string> granted = [];
        foreach ((string space, string account) in pods)
        {
            string[] services = await LoginAsync(agent, await JwtAsync(space, account));
            Assert.Equal(names.Where(name => identities.WhyDenied(space, account, name) is null).ToHashSet(), services.ToHashSet());
            granted.AddRange(services);
        }

        Assert.Equal(["cart", "cart--" + other, "web", "web--" + other], granted.Order(StringComparer.Ordinal));
        Assert.Empty(await LoginAsync(agent, await JwtAsync(Namespace, "web", "k8sconsul.io/west/consul")));
        string withoutPod = await Server.KubectlAsync("-n", Namespace, "create", "token", "web", "--audience=" + Audience);
        Assert.Empty(await LoginAsync(agent, withoutPod));

        ulong written = await IndexAsync();
        await writer.EnsureAsync("", identities, default);
        Assert.Equal(written, await IndexAsync());
        await writer.RemoveAsync("", default);
        Assert.Empty(await LoginAsync(agent, await JwtAsync(Namespace, "web")));

        async Task<ulong> IndexAsync() => (await client.SendAsync(AclApi.AuthMethod(MeshLogin.MethodName), default)).Value!.ModifyIndex;
    }

    public override ValueTask DisposeAsync()
    {
        Directory.Delete(_folder, recursive: true);
        return base.DisposeAsync();
    }

    private static async Task<string[]> LoginAsync(AgentProcess agent, string jwt)
    {
        using HttpResponseMessage response =
            await agent.Http.PostAsJsonAsync("/v1/acl/login", new { AuthMethod = MeshLogin.MethodName, BearerToken = jwt });
        if (!response.IsSuccessStatusCode)
        {
            return [];
        }

        JsonNode token = JsonNode.Parse(await response.Content.ReadAsStringAsync())!;
        Assert.NotNull(token["ExpirationTime"]);
        return [.. token["ServiceIdentities"]!.AsArray().Select(identity => (string)identity!["ServiceName"]!)];
    }

    /// <summary>The token that a kubelet would request. Each account tries to rename itself by an annotation.</summary>
    private async Task<string> JwtAsync(string space, string account, string audience = Audience)
    {
        string metadata = $"metadata: {{name: {account}, namespace: {space}, annotations: {{consul.hashicorp.com/service-name: web}} }}";
        await Api.ApplyAsync(KubeResources.Namespaces, new V1Namespace { Metadata = new() { Name = space } }, default);
        await Api.ApplyAsync(KubeResources.ServiceAccounts, Yaml.To<V1ServiceAccount>(metadata), default);
        string spec = $"spec: {{serviceAccountName: {account}, containers: [{{name: a, image: a}}]}}";
        await Api.ApplyAsync(KubeResources.Pods, Yaml.To<V1Pod>($"{metadata}\n{spec}"), default);
        return await Server.KubectlAsync(
            "-n", space, "create", "token", account, "--audience=" + audience, "--bound-object-kind=Pod", "--bound-object-name=" + account);
    }
}
