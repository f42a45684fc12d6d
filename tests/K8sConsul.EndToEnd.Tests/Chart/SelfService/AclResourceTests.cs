using System.Text;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;

namespace K8sConsul.Chart.Tests.SelfService;

/// <summary>The classes of this collection share one controller, so that only one writes the status of a resource.</summary>
[CollectionDefinition(nameof(SelfServiceInstallation))]
public sealed class SelfServiceTests : ICollectionFixture<SelfServiceInstallation>;

[Collection(nameof(SelfServiceInstallation))]
public sealed class AclResourceTests(SelfServiceInstallation consul)
{
    private const string ReadOwnKeys = """key_prefix "NS/" { policy = "read" }""";

    private static readonly (string Kind, string Spec)[] Application =
    [
        ("Token", "roles: [app]"),
        ("Binding", "{serviceAccounts: [app], roles: [app]}"),
        ("Role", "policies: [app]"),
        ("Policy", $"rules: '{ReadOwnKeys}'"),
        ("Keys", "{prefix: NS/, data: {greeting: hello}, deletionPolicy: Delete}"),
        ("Query", "{name: NS-app, service: {name: app}}"),
    ];

    private static readonly string[] Lists = ["acl/tokens", "acl/binding-rules", "acl/roles", "acl/policies", "query"];

    [Fact]
    public async Task After_one_apply_of_the_guide_a_token_reads_its_own_keys_only_and_nothing_is_written_again()
    {
        Team shop = await consul.TeamAsync("shop");
        await consul.PutAsync("kv/bank/pin", new StringContent("1234"));
        string manifests = string.Join("---\n", Enumerable.Range(2, 4).Select(SelfServiceInstallation.DocumentedExample));
        await consul.Server.ApplyAsync("shop", manifests + "---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}}");
        foreach (Manifest manifest in Manifest.Parse(manifests).Where(one => one.Kind != "Pod"))
        {
            await shop.ExpectAsync(manifest.Kind["Consul".Length..], manifest.Name);
        }

        byte[] address = (await shop.SecretAsync("web"))!.Data["CONSUL_HTTP_ADDR"];
        Assert.Equal($"http://consul.{consul.Namespace}.svc:8500", Encoding.UTF8.GetString(address));
        foreach (string token in (string[])[(await shop.TokenAsync("web"))!, (await shop.LoginAsync("report", "jobs"))!])
        {
            Assert.Equal("hello", await consul.ReadKeyAsync(token, "shop/greeting"));
            Assert.Equal("403", await consul.ReadKeyAsync(token, "bank/pin"));
        }

        Assert.Null(await shop.LoginAsync("other", "jobs"));
        ConsulQuery query = (await consul.Api.GetAsync(ConsulQuery.Resource, "shop", "shop-db", default))!;
        Assert.Equal("shop-db.query.consul", query.Status!.DnsName);
        Assert.Equal("postgres", (string?)(await consul.ReadAsync("query/shop-db/execute"))!["Service"]);

        await consul.NextReconcileAsync();
        Assert.Empty((await consul.NextReconcileAsync()).Where(request => request.IsWrite).Select(request => request.Path));
    }

    [Fact]
    [FullTier(Part.Controllers)]
    public async Task An_operator_that_is_killed_after_each_write_reaches_the_same_state()
    {
        Team team = await consul.TeamAsync("team-killed");
        HashSet<string> writes = [];
        await consul.WhileStoppedAsync(async () =>
        {
            await ApplyApplicationAsync(team);
            consul.Requests = new RequestLog(writesAllowed: 1);
        });
        for (int run = 0; run < 50 && !await IsSyncedAsync(); run++)
        {
            await consul.UntilAsync("it is killed or done", async () => consul.Requests.IsKilled || await IsSyncedAsync());
            await consul.WhileStoppedAsync(() =>
            {
                writes.UnionWith(consul.Requests.Requests.Where(request => request.IsWrite).Select(request => request.Path));
                consul.Requests = new RequestLog(writesAllowed: 1);
                return Task.CompletedTask;
            });
        }

        bool isSynced = await IsSyncedAsync();
        await consul.WhileStoppedAsync(() => Task.FromResult(consul.Requests = new RequestLog()));
        Assert.True(isSynced, string.Join('\n', writes));
        Assert.Superset(new HashSet<string> { "/v1/acl/policy", "/v1/acl/token", "/v1/txn", "/v1/query" }, writes);
        await AssertWorksAsync(team, (await team.TokenAsync("app"))!);
        int[] counts = await Task.WhenAll(Lists.Select(team.CountAsync));
        Assert.Equal([1, 1, 2, 1, 1], counts);
        await AssertWorksAsync(team, (await team.LoginAsync("app", "app"))!);

        async Task<bool> IsSyncedAsync() =>
            (await Task.WhenAll(Application.Select(one => team.ConditionAsync(one.Kind, "app")))).All(one => one?.Status == "True");
    }

    [Fact]
    [FullTier(Part.Controllers)]
    public async Task After_a_restore_a_token_keeps_its_value_and_deleted_resources_stay_deleted()
    {
        Team old = await consul.TeamAsync("team-old");
        string oldToken = await SyncApplicationAsync(old);
        byte[] snapshot = await consul.Consul.GetByteArrayAsync("/v1/snapshot");
        Team team = await consul.TeamAsync("team-new");
        string token = await SyncApplicationAsync(team);
        await consul.WhileStoppedAsync(() => Task.WhenAll(Application.Select(one => old.DeleteAsync(one.Kind, "app"))));
        await ExpectNothingOfAsync(old);

        await consul.WhileStoppedAsync(async () =>
        {
            await consul.PutAsync("snapshot", new ByteArrayContent(snapshot));
            await consul.ExpectKeyAsync(oldToken, "team-old/greeting", "hello");
            Assert.Equal("403", await consul.ReadKeyAsync(token, "team-new/greeting"));
        });
        await AssertWorksAsync(team, token);
        await ExpectNothingOfAsync(old);
        Assert.Equal("403", await consul.ReadKeyAsync(oldToken, "team-old/greeting"));
    }

    [Fact]
    public async Task A_grant_that_shrinks_takes_the_rights_of_tokens_and_of_earlier_logins()
    {
        Team team = await consul.TeamAsync("team-shrunk");
        string[] tokens = [await SyncApplicationAsync(team), (await team.LoginAsync("app", "app"))!];
        IList<AccessSpec> granted = consul.Cluster.Spec.Access!;
        try
        {
            consul.Cluster.Spec.Access = [new AccessSpec { Namespaces = granted[0].Namespaces, Read = granted[0].Read }];
            Assert.Contains("key_prefix \"team-shrunk/\"", await team.ExpectAsync("Policy", "app", "Forbidden"));
            await team.ExpectAsync("Token", "app", "Waiting");
            await team.ExpectAsync("Query", "app", "Forbidden");
            string[] responses = await Task.WhenAll(tokens.Select(token => consul.ReadKeyAsync(token, "team-shrunk/greeting")));
            Assert.Equal(["403", "403"], responses);
            Assert.Equal(0, await team.CountAsync("query"));
        }
        finally
        {
            consul.Cluster.Spec.Access = granted;
        }

        await Task.WhenAll(tokens.Select(token => AssertWorksAsync(team, token)));
        await team.DeleteAsync("Binding", "app");
        await consul.ExpectKeyAsync(tokens[1], "team-shrunk/greeting", "403");
    }

    [Fact]
    public async Task A_broken_policy_does_not_lift_its_deny_rule()
    {
        Team team = await consul.TeamAsync("team-deny");
        await team.ApplyPolicyAsync("all", ReadOwnKeys);
        await team.ApplyPolicyAsync("deny", """key "NS/secret" { policy = "deny" }""");
        await team.ApplyAsync("Token", "app", "policies: [all, deny]");
        await team.ExpectAsync("Token", "app");
        string token = (await team.TokenAsync("app"))!;
        Assert.Equal("404", await consul.ReadKeyAsync(token, "team-deny/other"));
        Assert.Equal("403", await consul.ReadKeyAsync(token, "team-deny/secret"));

        await team.ApplyPolicyAsync("deny", """key "NS/secret" { policy = "deny" """);
        await team.ExpectAsync("Policy", "deny", "InvalidSpec");
        await team.ExpectAsync("Token", "app", "Waiting");
        Assert.Equal("403", await consul.ReadKeyAsync(token, "team-deny/secret"));
    }

    [Fact]
    public async Task A_token_loses_its_rights_before_the_role_and_the_policy_that_hold_its_deny_rule()
    {
        Team team = await consul.TeamAsync("team-order");
        await team.ApplyPolicyAsync("all", ReadOwnKeys);
        await team.ApplyPolicyAsync("deny", """key "NS/secret" { policy = "deny" }""");
        await team.ApplyAsync("Role", "deny", "policies: [deny]");
        await team.ApplyAsync("Token", "app", "{policies: [all], roles: [deny]}");
        await team.ExpectAsync("Token", "app");

        int before = consul.Requests.Requests.Length;
        await team.ApplyPolicyAsync("deny", "broken {");
        await team.ExpectAsync("Policy", "deny", "InvalidSpec");
        IEnumerable<string> written = consul.Requests.Requests.Skip(before)
            .Where(request => request is { IsWrite: true, IsToKubernetes: false }).Select(request => request.Path.Split('/')[3]);
        Assert.Equal(["token", "role", "policy"], written);
    }

    [Fact]
    public async Task Objects_of_others_are_left_alone_and_a_namespace_without_a_grant_gets_nothing()
    {
        Team team = await consul.TeamAsync("team-taken");
        await consul.PutAsync("acl/policy", new StringContent("""{"Name": "app--team-taken", "Rules": "acl = \"write\""}"""));
        var metadata = new V1ObjectMeta { Name = "taken", NamespaceProperty = team.Namespace };
        await consul.Api.CreateAsync(KubeResources.Secrets, new V1Secret { Metadata = metadata }, default);
        await team.ApplyPolicyAsync("app", ReadOwnKeys);
        await team.ApplyAsync("Token", "app", "policies: [app]");
        await team.ApplyAsync("Token", "root", "policies: [global-management]");
        await team.ApplyAsync("Token", "taken", "{}");
        Team stranger = await consul.TeamAsync("stranger");
        await stranger.ApplyAsync("Token", "app", $"cluster: {consul.Namespace}/consul");

        await team.ExpectAsync("Policy", "app", "NameConflict");
        await team.ExpectAsync("Token", "app", "Waiting");
        await team.ExpectAsync("Token", "root", "Waiting");
        await team.ExpectAsync("Token", "taken", "NameConflict");
        await stranger.ExpectAsync("Token", "app", "NoCluster");
        Assert.Equal(0, await team.CountAsync("acl/tokens") + await stranger.CountAsync("acl/tokens"));
        Assert.Null((await team.SecretAsync("taken"))!.Data);
        Assert.Null(await team.SecretAsync("app"));
    }

    [Fact]
    public async Task A_rotated_token_works_for_an_hour_and_that_of_a_deleted_Secret_ends_at_once()
    {
        const string Key = "team-rotated/greeting";
        Team team = await consul.TeamAsync("team-rotated");
        string first = await SyncApplicationAsync(team);
        await team.ApplyAsync("Token", "app", "{roles: [app], rotateAfter: 720h, local: true}");
        await team.ExpectAsync("Token", "app");
        Assert.Equal(first, await team.TokenAsync("app"));

        await SetIssuedAsync(TimeSpan.FromDays(30));
        string second = await NextTokenAsync(first);
        await consul.NextReconcileAsync();
        Assert.Equal(("hello", "hello"), (await consul.ReadKeyAsync(first, Key), await consul.ReadKeyAsync(second, Key)));
        await SetIssuedAsync(TimeSpan.FromHours(1));
        await consul.ExpectKeyAsync(first, Key, "403");

        await consul.Api.DeleteAsync(KubeResources.Secrets, team.Namespace, "app", default);
        await consul.ExpectKeyAsync(await NextTokenAsync(second), Key, "hello");
        await consul.ExpectKeyAsync(second, Key, "403");

        Task SetIssuedAsync(TimeSpan ago)
        {
            var annotations = new JsonObject { ["k8sconsul.io/issued-at"] = $"{(consul.Time.GetUtcNow() - ago).UtcDateTime:s}Z" };
            var patch = new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = annotations } };
            return consul.Api.MergeAsync(KubeResources.Secrets, team.Namespace, "app", patch, default);
        }

        async Task<string> NextTokenAsync(string previous)
        {
            string? token = null;
            await consul.UntilAsync(
                "the Secret changes", async () => (token = await team.TokenAsync("app")) is not null && token != previous);
            return token!;
        }
    }

    [Fact]
    public async Task Without_the_rights_to_the_kinds_the_controller_waits_and_changes_nothing()
    {
        Team team = await consul.TeamAsync("team-unwatched");
        string token = await SyncApplicationAsync(team);
        await consul.Server.KubectlAsync("-n", consul.Namespace, "create", "serviceaccount", "nobody");
        using KubeApi nobody = KubeApi.Connect("test", await consul.Server.KubeconfigOfAsync(consul.Namespace, "nobody"), TimeProvider.System);
        await RestartAsync(nobody);
        try
        {
            await consul.UntilAsync("each kind is tried twice", () => Task.FromResult(consul.Requests.Requests.Length >= 12));
            Assert.All(consul.Requests.Requests, request => Assert.Matches(@"^/apis/k8sconsul.io/v1alpha1/consul\w+\?limit", request.Path));
            await AssertWorksAsync(team, token);
        }
        finally
        {
            await RestartAsync(account: null);
        }

        Task RestartAsync(KubeApi? account) =>
            consul.WhileStoppedAsync(() => Task.FromResult((consul.OtherAccount, consul.Requests) = (account, new RequestLog())));
    }

    private static async Task ApplyApplicationAsync(Team team)
    {
        foreach ((string kind, string spec) in Application)
        {
            await team.ApplyAsync(kind, "app", spec);
        }
    }

    /// <returns>The token.</returns>
    private static async Task<string> SyncApplicationAsync(Team team)
    {
        await ApplyApplicationAsync(team);
        foreach ((string kind, _) in Application)
        {
            await team.ExpectAsync(kind, "app");
        }

        return (await team.TokenAsync("app"))!;
    }

    private async Task AssertWorksAsync(Team team, string token)
    {
        await consul.ExpectKeyAsync(token, team.Namespace + "/greeting", "hello");
        Assert.Equal("403", await consul.ReadKeyAsync(token, team.Namespace + "-neighbour/greeting"));
    }

    private Task ExpectNothingOfAsync(Team team) =>
        consul.UntilAsync("its objects are deleted", async () => (await Task.WhenAll(Lists.Select(team.CountAsync))).Sum() == 0);
}
