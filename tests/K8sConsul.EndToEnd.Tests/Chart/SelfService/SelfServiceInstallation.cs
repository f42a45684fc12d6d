using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Election;
using K8sConsul.Entities;
using K8sConsul.Loops;
using K8sConsul.Operator.SelfService;
using Microsoft.Extensions.Logging;
using YamlDotNet.Serialization;

namespace K8sConsul.Chart.Tests.SelfService;

/// <summary>The controller of the resources for ACLs, keys and queries, with the cluster of docs/guides/resources.md, which has no mesh.</summary>
public sealed class SelfServiceInstallation : ControllerInstallation
{
    /// <summary>Takes effect at the next start of the controller.</summary>
    public RequestLog Requests { get; set; } = new();

    /// <summary>Replaces the operator's account from the next start of the controller on.</summary>
    public KubeApi? OtherAccount { get; set; }

    public static string DocumentedExample(int number) =>
        File.ReadAllText(Checkout.File("docs/guides/resources.md")).Split("```yaml\n")[number].Split("```")[0];

    /// <returns>A new namespace with this name.</returns>
    public async Task<Team> TeamAsync(string name)
    {
        await Api.CreateAsync(KubeResources.Namespaces, new V1Namespace { Metadata = new() { Name = name } }, default);
        return new Team(this, name);
    }

    /// <returns>The value of the key, or else the status code.</returns>
    public async Task<string> ReadKeyAsync(string token, string key)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"/v1/kv/{key}?raw") { Headers = { { "X-Consul-Token", token } } };
        using HttpResponseMessage response = await Consul.SendAsync(request);
        return response.StatusCode == HttpStatusCode.OK ? await response.Content.ReadAsStringAsync() : $"{(int)response.StatusCode}";
    }

    public Task ExpectKeyAsync(string token, string key, string expected) =>
        UntilAsync($"{key} gives {expected}", async () => await ReadKeyAsync(token, key) == expected);

    /// <returns>The requests of one whole reconcile that starts after this call.</returns>
    public async Task<RequestLog.Request[]> NextReconcileAsync()
    {
        int before = Requests.Requests.Length;
        int[] starts = [];
        await UntilAsync("two reconciles start", () =>
        {
            starts = [.. Requests.Requests.Index().Skip(before).Where(one => one.Item.StartsReconcile).Select(one => one.Index)];
            return Task.FromResult(starts.Length >= 2);
        });
        return Requests.Requests[starts[0]..starts[1]];
    }

    protected override async Task InstallAsync()
    {
        Charts.Deploy(Server, Namespace);
        await Server.ApplyAsync(Namespace, DocumentedExample(1));
        await ConnectClusterAsync("consul");
        Cluster.Metadata.Annotations = new Dictionary<string, string> { [EntityClaims.Annotation] = Namespace };
        Start();
    }

    protected override async Task RunControllerAsync(KubeApi api, ILoggerFactory loggers, CancellationToken cancellationToken)
    {
        Requests.Attach();
        await new SelfServiceController(OtherAccount ?? api, [null], () => [Cluster], Time, loggers) { RequestTime = TimeProvider.System }
            .RunAsync(LoopOwner.Standalone(loggers.CreateLogger("loops"), Time), cancellationToken);
    }
}

/// <summary>The resources of one namespace.</summary>
public sealed class Team(SelfServiceInstallation consul, string inNamespace)
{
    private static readonly IDeserializer Yaml = new DeserializerBuilder().WithAttemptingUnquotedStringTypeDeserialization().Build();

    public string Namespace => inNamespace;

    /// <param name="spec">YAML, in which NS stands for the namespace.</param>
    public static Task ApplyAsync(KubeApi api, string inNamespace, string kind, string name, string spec)
    {
        var resource = new MeshResource
        {
            Metadata = new() { Name = name, NamespaceProperty = inNamespace },
            Spec = JsonSerializer.SerializeToElement(Yaml.Deserialize<object>(spec.Replace("NS", inNamespace, StringComparison.Ordinal))),
        };
        return api.ApplyAsync(ApiOf(kind), resource, default);
    }

    public Task ApplyAsync(string kind, string name, string spec) => ApplyAsync(consul.Api, inNamespace, kind, name, spec);

    public Task ApplyPolicyAsync(string name, string rules) => ApplyAsync("Policy", name, $"rules: '{rules}'");

    public Task DeleteAsync(string kind, string name) => consul.Api.DeleteAsync(ApiOf(kind), inNamespace, name, default);

    public async Task<bool> ExistsAsync(string kind, string name) =>
        await consul.Api.GetAsync(ApiOf(kind), inNamespace, name, default) is not null;

    /// <returns>The condition Synced, or null if the present generation has none.</returns>
    public async Task<V1Condition?> ConditionAsync(string kind, string name)
    {
        MeshResource resource = (await consul.Api.GetAsync(ApiOf(kind), inNamespace, name, default))!;
        return resource.Status?.Conditions?.SingleOrDefault(condition => condition.ObservedGeneration == resource.Metadata.Generation);
    }

    /// <returns>The message of the condition.</returns>
    public async Task<string> ExpectAsync(string kind, string name, string reason = "Synced")
    {
        V1Condition? condition = null;
        await consul.UntilAsync(
            $"{kind} {name} is {reason}",
            async () => (condition = await ConditionAsync(kind, name))?.Reason == reason,
            () => condition?.Message);
        return condition!.Message;
    }

    public Task<V1Secret?> SecretAsync(string name) => consul.Api.GetAsync(KubeResources.Secrets, inNamespace, name, default);

    /// <returns>Null if there is no such Secret.</returns>
    public async Task<string?> TokenAsync(string secret) =>
        await SecretAsync(secret) is { } found ? System.Text.Encoding.UTF8.GetString(found.Data["CONSUL_HTTP_TOKEN"]) : null;

    /// <returns>The token of a login as this service account, or null if it is refused.</returns>
    public async Task<string?> LoginAsync(string account, string binding)
    {
        ConsulBindingStatus status = (await consul.Api.GetAsync(ConsulBinding.Resource, inNamespace, binding, default))!.Status!;
        var metadata = new V1ObjectMeta { Name = account, NamespaceProperty = inNamespace };
        await consul.Api.ApplyAsync(KubeResources.ServiceAccounts, new V1ServiceAccount { Metadata = metadata }, default);
        string bearer = await consul.Server.KubectlAsync("-n", inNamespace, "create", "token", account, "--audience", status.Audience!);
        using var body = new StringContent(new JsonObject { ["AuthMethod"] = status.AuthMethod, ["BearerToken"] = bearer }.ToJsonString());
        using HttpResponseMessage response = await consul.Consul.PostAsync("/v1/acl/login", body);
        return response.StatusCode == HttpStatusCode.Forbidden
            ? null
            : (string?)JsonNode.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!["SecretID"];
    }

    /// <returns>How many objects of a list of Consul's API have the mark of a resource in this namespace.</returns>
    public async Task<int> CountAsync(string path) =>
        (await consul.ReadAsync(path))!.AsArray().Count(one => one!.ToJsonString().Contains($" {inNamespace}/", StringComparison.Ordinal));

    /// <param name="kind">Without "Consul".</param>
    private static KubeResource<MeshResource> ApiOf(string kind)
    {
        string plural = kind switch { "Policy" => "policies", "Query" => "queries", "Keys" => "keys", _ => kind.ToLowerInvariant() + "s" };
        return new KubeResource<MeshResource>("k8sconsul.io", "v1alpha1", "consul" + plural, "Consul" + kind);
    }
}
