using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Gateways;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Tests.Reconciliation;

namespace K8sConsul.Operator.Tests.Injection;

/// <summary>Tokens of a real API server log in at a real Consul server.</summary>
[CiTier]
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
        using KubeApi unprivileged = KubeApi.Connect("test", await NamespacedKubeconfigAsync(), TimeProvider.System);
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

    [Fact]
    public async Task A_terminating_gateway_gets_the_certificates_of_its_linked_services_and_no_others()
    {
        await using var agent = new AgentProcess("server", _folder, "-server", "-bootstrap", Acl, "-hcl=connect { enabled = true }");
        await agent.StartWithLeaderAsync();
        using ConsulClient client = ConsulClient.TryCreate(new() { Address = $"127.0.0.1:{agent.HttpPort}", Token = "root" }, out _)!;
        var consul = new ScriptedConsul { Server = client };
        ConsulCluster cluster = Yaml.To<ConsulCluster>(
            $"metadata: {{name: consul, namespace: {Namespace}}}\nspec: {{gateways: {{mesh: {{}}, terminating: [{{name: egress}}]}}}}");
        var layout = new ClusterLayout(cluster, "consul");
        GatewayObjects[] gateways = [.. cluster.Spec.Gateways!.All().Select(spec => new GatewayObjects(layout, spec))];
        var writer = new GatewayAclWriter(consul, "", layout);
        await new MeshLoginWriter(Api, consul).EnsureAsync("", MeshIdentities.Of(cluster), default);
        await writer.SyncAsync(gateways, default);
        string mesh = await TokenOfAsync(gateways[0]);
        string terminating = await TokenOfAsync(gateways[1]);
        string[] names = ["billing", "egress", "egress-sidecar-proxy", "mesh-gateway", "web"];
        Assert.Equal(["mesh-gateway"], await CertifiedAsync(mesh));

        foreach ((string linked, string[] expected) in new[] { ("billing", names[..2]), ("*", names), ("web", ["egress", "web"]) })
        {
            string entry = $$"""{"Kind": "terminating-gateway", "Name": "egress", "Services": [{"Name": "{{linked}}"}]}""";
            await client.SendAsync(ConfigEntryApi.Set(Encoding.UTF8.GetBytes(entry)), default);
            await writer.SyncAsync(gateways, default);
            Assert.Equal(expected, await CertifiedAsync(terminating));
        }

        await writer.SyncAsync(gateways[..1], default);
        Assert.Empty(await CertifiedAsync(terminating));
        Assert.Equal(["mesh-gateway"], await CertifiedAsync(mesh));

        async Task<string> TokenOfAsync(GatewayObjects gateway)
        {
            string jwt = await JwtAsync(Namespace, gateway.AccountName, $"k8sconsul.io/{Namespace}/consul");
            var login = AclApi.Login(new() { AuthMethod = MeshLogin.MethodName, BearerToken = jwt });
            return (await client.SendAsync(login, default)).Value.SecretID!;
        }

        async Task<string[]> CertifiedAsync(string token)
        {
            HttpResponseMessage[] responses =
                await Task.WhenAll(names.Select(name => agent.Http.GetAsync($"/v1/agent/connect/ca/leaf/{name}?token={token}")));
            return [.. names.Where((_, index) => responses[index].StatusCode != HttpStatusCode.Forbidden)];
        }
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
