using System.Text;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;

namespace K8sConsul.Chart.Tests.SelfService;

[Collection(nameof(SelfServiceInstallation))]
public sealed class KeyAndQueryResourceTests(SelfServiceInstallation consul)
{
    [Fact]
    public async Task Enforce_undoes_changes_and_deletes_only_its_own_keys()
    {
        Team team = await consul.TeamAsync("team-keys");
        await PutAsync("team-keys/other", "kept");
        await team.ApplyAsync("Keys", "a", "{prefix: NS/, data: {one: '1', two: '2', empty: ''}, deletionPolicy: Delete}");
        await team.ExpectAsync("Keys", "a");
        await team.ApplyAsync("Keys", "b", "{prefix: NS/, data: {one: newer}}");
        await team.ExpectAsync("Keys", "b", "Duplicate");
        await PutAsync("team-keys/one?flags=7", "drift");
        await ExpectAsync("team-keys/one", "1");
        Assert.Equal(7, (int)(await consul.ReadAsync("kv/team-keys/one"))![0]!["Flags"]!);

        await team.ApplyAsync("Keys", "a", "{prefix: NS/, data: {one: '1', three: '3'}, deletionPolicy: Delete}");
        await team.ExpectAsync("Keys", "a");
        Assert.Equal("one other three", await KeysAsync());

        await team.DeleteAsync("Keys", "a");
        await consul.UntilAsync("the finalizer is removed", async () => !await team.ExistsAsync("Keys", "a"));
        await team.ExpectAsync("Keys", "b");
        await team.DeleteAsync("Keys", "b");
        await consul.NextReconcileAsync();
        Assert.Equal(("one other", "newer"), (await KeysAsync(), await ValueAsync("team-keys/one")));

        async Task<string> KeysAsync() =>
            string.Join(' ', (await consul.ReadAsync("kv/team-keys/?keys"))!.AsArray().Select(key => ((string)key!).Split('/')[1]));
    }

    [Fact]
    public async Task History_needs_a_grant_and_goes_with_its_resource()
    {
        Team team = await consul.TeamAsync("team-history");
        await team.ApplyAsync("Keys", "a", "{prefix: NS/, data: {one: '1'}, history: {versions: 3}}");
        Assert.Contains("no grant for history", await team.ExpectAsync("Keys", "a", "Forbidden"));
        await ExpectAsync("team-history/one", "1");

        IList<AccessSpec> granted = consul.Cluster.Spec.Access!;
        try
        {
            var history = new AccessSpec { Namespaces = [team.Namespace], History = new() { MaxBytes = new("4Mi") } };
            consul.Cluster.Spec.Access = [.. granted, history];
            await team.ApplyAsync("Keys", "a", "{prefix: NS/, data: {one: '2'}, history: {versions: 3}}");
            await team.ExpectAsync("Keys", "a");
            JsonArray versions = (await consul.ReadAsync("kv-history/team-history/one"))!["Versions"]!.AsArray();
            Assert.Equal(["Mg==", "MQ=="], versions.Select(version => (string?)version!["Value"]));
            Assert.DoesNotContain(await consul.NextReconcileAsync(), request => request is { IsWrite: true, IsToKubernetes: false });

            await team.DeleteAsync("Keys", "a");
            await consul.UntilAsync("the rule is deleted", async () => await team.CountAsync("kv-retention/") == 0);
            Assert.Equal("2", await ValueAsync("team-history/one"));
        }
        finally
        {
            consul.Cluster.Spec.Access = granted;
        }
    }

    [Fact]
    public async Task Seed_and_a_lock_keep_what_applications_wrote()
    {
        Team team = await consul.TeamAsync("team-seed");
        using var empty = new StringContent("{}");
        using HttpResponseMessage created = await consul.Consul.PutAsync("/v1/session/create", empty);
        string session = (string)JsonNode.Parse(await created.Content.ReadAsStringAsync())!["ID"]!;
        await PutAsync("team-seed/held?acquire=" + session, "mine");
        await PutAsync("team-seed/present", "mine");
        await team.ApplyAsync("Keys", "seed", "{prefix: NS/, mode: Seed, data: {present: seed, absent: seed}}");
        await team.ApplyAsync("Keys", "held", "{prefix: NS/, data: {held: enforced}}");
        await team.ExpectAsync("Keys", "seed");
        await team.ExpectAsync("Keys", "held", "Locked");
        string[] keys = ["team-seed/present", "team-seed/absent", "team-seed/held"];
        Assert.Equal("mine seed mine", string.Join(' ', await Task.WhenAll(keys.Select(ValueAsync))));

        await consul.PutAsync("session/destroy/" + session, new StringContent(""));
        await ExpectAsync("team-seed/held", "enforced");
    }

    [Fact]
    public async Task Only_a_labelled_Secret_becomes_keys_and_a_mirror_follows_them()
    {
        Team team = await consul.TeamAsync("team-mirror");
        var secret = new V1Secret
        {
            Metadata = new() { Name = "source", NamespaceProperty = team.Namespace },
            Data = new Dictionary<string, byte[]> { ["db__password"] = "text"u8.ToArray(), ["raw"] = [0xff, 0] },
        };
        await consul.Api.ApplyAsync(KubeResources.Secrets, secret, default);
        await team.ApplyAsync("Keys", "in", "{prefix: NS/, from: {secret: source}}");
        await team.ApplyAsync("Keys", "out", "{prefix: NS/, mode: Mirror}");
        await team.ExpectAsync("Keys", "in", "Waiting");
        await ExpectMirrorAsync("");

        secret.Metadata.Labels = new Dictionary<string, string> { ["k8sconsul.io/keys-source"] = "true" };
        await consul.Api.ApplyAsync(KubeResources.Secrets, secret, default);
        await ExpectAsync("team-mirror/db/password", "text");
        await ExpectMirrorAsync("db__password=text raw=FF00");

        secret.Data.Remove("raw");
        await consul.Api.ApplyAsync(KubeResources.Secrets, secret, default);
        await PutAsync("team-mirror/db__password", "collides");
        Assert.Contains("db__password", await team.ExpectAsync("Keys", "out", "UnmappedKeys"));
        await ExpectMirrorAsync("db__password=text");

        Task ExpectMirrorAsync(string expected) => consul.UntilAsync("the ConfigMap has " + expected, async () =>
            await consul.Api.GetAsync(KubeResources.ConfigMaps, team.Namespace, "out", default) is { } map
            && expected == string.Join(' ', (map.Data?.Select(entry => $"{entry.Key}={entry.Value}") ?? [])
                .Concat(map.BinaryData?.Select(entry => $"{entry.Key}={Convert.ToHexString(entry.Value)}") ?? [])));
    }

    [Fact]
    public async Task A_mirror_with_another_name_or_mode_leaves_no_ConfigMap_behind()
    {
        Team team = await consul.TeamAsync("team-renamed");
        await ApplyAsync("{prefix: NS/, mode: Mirror}", expected: "out");
        await ApplyAsync("{prefix: NS/, mode: Mirror, configMapName: other}", expected: "other");
        await ApplyAsync("{prefix: NS/, data: {a: b}}", expected: "");

        async Task ApplyAsync(string spec, string expected)
        {
            await team.ApplyAsync("Keys", "out", spec);
            await team.ExpectAsync("Keys", "out");
            ResourceList<V1ConfigMap> maps = await consul.Api.ListAsync(KubeResources.ConfigMaps, team.Namespace, Selection.All, default);
            Assert.Equal(expected, string.Join(' ', maps.Items.Select(map => map.Metadata.Name)));
        }
    }

    [Fact]
    public async Task A_large_prefix_fails_only_its_mirror()
    {
        Team team = await consul.TeamAsync("team-large");
        string padding = new('k', 3000);
        IEnumerable<string> keys = Enumerable.Range(0, 100)
            .Select(number => $$$"""{"KV": {"Verb": "set", "Key": "team-large/{{{number}}}{{{padding}}}"}}""");
        await consul.PutAsync("txn", new StringContent($"[{string.Join(',', keys)}]"));

        await team.ApplyAsync("Keys", "out", "{prefix: NS/, mode: Mirror}");
        await team.ExpectAsync("Keys", "out", "TooLarge");
        await team.ApplyAsync("Keys", "in", "{prefix: NS/, data: {a: b}}");
        await team.ExpectAsync("Keys", "in");
        await team.DeleteAsync("Keys", "out");
        await consul.NextReconcileAsync();
        Assert.DoesNotContain(await consul.NextReconcileAsync(), request => request.Path.Contains("/kv/team-large/", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_mirror_with_large_values_is_not_read_in_every_reconcile()
    {
        Team team = await consul.TeamAsync("team-heavy");
        await PutAsync("team-heavy/large", new string('v', 300_000));
        await ApplyAsync("out", "{prefix: NS/, mode: Mirror}", "TooLarge");
        await ApplyAsync("in", "{prefix: NS/, data: {a: b}}", "Synced");

        Assert.Single(consul.Requests.Requests, request => request.Path.Contains("/kv/team-heavy/?", StringComparison.Ordinal));
        await team.DeleteAsync("Keys", "out");

        // The controller's clock stands still, so the pause does not end.
        async Task ApplyAsync(string name, string spec, string reason)
        {
            await team.ApplyAsync("Keys", name, spec);
            await Eventually.TrueAsync($"{name} is {reason}", async () => (await team.ConditionAsync("Keys", name))?.Reason == reason);
        }
    }

    [Fact]
    public async Task A_query_is_updated_in_place_and_takes_no_name_of_others()
    {
        Team team = await consul.TeamAsync("team-query");
        using var manual = new StringContent("""{"Name": "team-query-manual", "Service": {"Service": "a"}}""");
        (await consul.Consul.PostAsync("/v1/query", manual)).EnsureSuccessStatusCode().Dispose();
        await team.ApplyAsync("Query", "manual", "{name: NS-manual, service: {name: b}}");
        await team.ApplyAsync("Query", "all", "{name: '', template: {}, service: {name: b}}");
        await team.ApplyAsync("Query", "geo", "{name: NS-geo-, template: {}, service: {name: '${name.suffix}'}}");
        await team.ExpectAsync("Query", "manual", "NameConflict");
        await team.ExpectAsync("Query", "all", "Forbidden");
        await team.ExpectAsync("Query", "geo");
        JsonNode before = await ExplainAsync();

        await team.ApplyAsync(
            "Query",
            "geo",
            "{name: NS-geo-, template: {}, service: {name: x, nodeMeta: {a: b}, failover: {targets: [{datacenter: dc2}]}}}");
        await team.ExpectAsync("Query", "geo");
        JsonNode after = await ExplainAsync();
        Assert.Equal(("web", "x"), ((string?)before["Service"]!["Service"], (string?)after["Service"]!["Service"]));
        Assert.Equal((string?)before["ID"], (string?)after["ID"]);
        Assert.DoesNotContain(await consul.NextReconcileAsync(), request => request is { IsWrite: true, IsToKubernetes: false });

        async Task<JsonNode> ExplainAsync() => (await consul.ReadAsync("query/team-query-geo-web/explain"))!["Query"]!;
    }

    private Task PutAsync(string key, string value) => consul.PutAsync("kv/" + key, new StringContent(value));

    private async Task<string?> ValueAsync(string key) => (string?)(await consul.ReadAsync("kv/" + key))?[0]!["Value"] is { } value
        ? Encoding.UTF8.GetString(Convert.FromBase64String(value))
        : null;

    private Task ExpectAsync(string key, string value) =>
        consul.UntilAsync($"{key} is {value}", async () => await ValueAsync(key) == value);
}
