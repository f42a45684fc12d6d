using System.Text.Json.Nodes;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.SelfService;
using K8sConsul.Operator.Tests.Reconciliation;

namespace K8sConsul.Operator.Tests.SelfService;

/// <summary>The retention rules of resources on a real server. Nothing is sent to Kubernetes.</summary>
[CiTier]
public sealed class RetentionSyncTests : IDisposable
{
    private readonly Shell _shell = new(AgentProcess.Program);
    private readonly ScriptedConsul _consul = new();
    private readonly List<string> _firstRules = [];

    private readonly ConsulCluster _cluster = new()
    {
        Metadata = new() { Name = "consul", NamespaceProperty = "consul", Uid = "cluster" },
        Spec = new()
        {
            Access =
            [
                new AccessSpec
                {
                    Namespaces = ["shop"],
                    Write = new() { KeyPrefixes = ["shop/"] },
                    History = new() { MaxBytes = new("8Mi") },
                },
            ],
        },
    };

    public void Dispose()
    {
        _consul.Server?.Dispose();
        _shell.Dispose();
    }

    [Fact]
    public async Task A_rule_is_written_once_follows_the_grant_and_goes_with_its_resource()
    {
        await using AgentProcess server = await StartAsync(AgentProcess.Program);
        await SendAsync(KvHistoryApi.SetRule("bank/", new KvRetentionRequest()));
        ConsulKeys resource = Keys("config", new KeyHistorySpec());
        Assert.Null(Assert.Single(await SyncAsync(resource)));
        KvRetentionEntry written = Assert.Single(await SendAsync(KvHistoryApi.Rules("shop/")));
        await server.PutKeyAsync("shop/a", "1");
        await server.PutKeyAsync("shop/a", "2");

        await SyncAsync(resource);
        Assert.Equal(written.ModifyIndex, Assert.Single(await SendAsync(KvHistoryApi.Rules("shop/"))).ModifyIndex);

        _cluster.Spec.Access![0].History!.MaxBytes = new("1Mi");
        Assert.Equal(["Forbidden"], await SyncAsync(resource));
        KvHistoryPage history = await SendAsync(KvHistoryApi.Versions("shop/a", new KvPageOptions(), onlyDeleted: false));
        Assert.Equal((2, 1L << 20), (history.Versions.Count, history.Retention!.MaxBytes));

        await SyncAsync();
        Assert.Equal("bank/", Assert.Single(await SendAsync(KvHistoryApi.Rules(""))).Prefix);
    }

    [Fact]
    public async Task A_resource_that_names_no_existing_cluster_keeps_its_rule_until_the_grant_ends()
    {
        await using AgentProcess server = await StartAsync(AgentProcess.Program);
        ConsulKeys resource = Keys("config", new KeyHistorySpec());
        await SyncAsync(resource);

        resource.Spec.Cluster = "cnosul";
        await SyncAsync(resource);
        Assert.Single(await SendAsync(KvHistoryApi.Rules("")));

        _cluster.Spec.Access = null;
        await SyncAsync(resource);
        Assert.Empty(await SendAsync(KvHistoryApi.Rules("")));
    }

    [Fact]
    public async Task Only_the_first_rule_of_a_cluster_is_reported()
    {
        await using AgentProcess server = await StartAsync(AgentProcess.Program);
        ConsulKeys[] resources = [Keys("without", history: null), Keys("first", new()), Keys("second", new())];
        resources[2].Spec.Prefix = "shop/second/";

        await SyncAsync(resources);
        resources[1].Spec.History!.Versions = 5;
        await SyncAsync(resources);

        Assert.Equal(["first"], _firstRules);
    }

    [Fact]
    [FullTier(Part.Controllers)]
    public async Task With_the_release_before_key_history_only_a_resource_with_history_asks_for_an_upgrade()
    {
        await using AgentProcess server = await StartAsync(Release.BeforeKeyHistory.Program);

        Assert.Equal(["UpgradeRequired", null], await SyncAsync(Keys("with", new KeyHistorySpec()), Keys("without", history: null)));
    }

    private static ConsulKeys Keys(string name, KeyHistorySpec? history) => new()
    {
        Kind = nameof(ConsulKeys),
        Metadata = new() { Name = name, NamespaceProperty = "shop" },
        Spec = new() { Prefix = "shop/", Mode = ConsulKeysSpec.Mirror, History = history },
    };

    private async Task<AgentProcess> StartAsync(string program)
    {
        var server = new AgentProcess("server", _shell.Directory, "-dev") { Executable = program };
        await server.StartWithLeaderAsync();
        _consul.Server = ConsulClient.TryCreate(new ConsulClientOptions { Address = $"127.0.0.1:{server.HttpPort}" }, out _);
        return server;
    }

    private Task<T> SendAsync<T>(ConsulRequest<T> request) => _consul.SendAsync("server", request, CancellationToken.None);

    /// <returns>Why each resource is not synced.</returns>
    private async Task<List<string?>> SyncAsync(params ConsulKeys[] resources)
    {
        var kind = new ListedKeys(resources);
        ILookup<bool, Declared> byIsOwn = kind.Snapshot().ToLookup(one => ClusterChoice.Of(one.Resource, [_cluster]) is not null);
        Declared[] declared = [.. byIsOwn[true]];
        var state = new ClusterState { Layout = new ClusterLayout(_cluster, "consul"), Now = DateTime.UnixEpoch };
        var context = new SyncContext(state, "server", _consul, declared, [kind], default)
        {
            Api = null!,
            Memory = null!,
            Unassigned = [.. byIsOwn[false]],
        };
        var sync = new RetentionSync(context, keys =>
        {
            _firstRules.Add(keys.Metadata.Name);
            return Task.CompletedTask;
        });
        await sync.RunAsync();

        // A failure at this point would keep the keys from being written.
        Assert.All(declared, static one => Assert.Null(one.Failure));
        sync.ReportFailures();
        return [.. declared.Select(static one => one.Failure?.Reason)];
    }

    private sealed class ListedKeys(ConsulKeys[] resources) : IWatchedKind
    {
        public string Kind => nameof(ConsulKeys);

        public string? Namespace => null;

        public Task Ready => Task.CompletedTask;

        public bool IsListed => true;

        public IEnumerable<Declared> Snapshot() => resources.Select(resource => new Declared(this, resource));

        public Task RunAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task<string> PatchAsync(ObjectKey key, JsonObject patch, string? subresource, CancellationToken cancellationToken) =>
            throw new InvalidOperationException("A rule needs no status or finalizer.");
    }
}
