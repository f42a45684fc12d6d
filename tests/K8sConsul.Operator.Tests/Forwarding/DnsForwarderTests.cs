using System.Net;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Forwarding;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Tests.Forwarding;

[CiTier]
public sealed class DnsForwarderTests : NamespaceTest
{
    private ClusterLayout _layout = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _layout = new(await Api.CreateAsync(ConsulCluster.Resource, new ConsulCluster { Metadata = Named("consul") }, default), "consul");
        var service = new V1Service { Metadata = _layout.Metadata(_layout.DnsName, "dns"), Spec = new() { Ports = [new() { Port = 53 }] } };
        await Api.CreateAsync(KubeResources.Services, service, default);
    }

    [Theory]
    [InlineData(".:53 {\n}\n", ClusterDns.CoreDns)]
    [InlineData(".:53 {\n}\nimport custom/*.server\n", ClusterDns.Custom)]
    public async Task A_block_is_written_verified_rolled_back_retried_and_removed(string corefile, string target)
    {
        async Task<bool> HasBlockAsync() => (await Api.GetAsync(KubeResources.ConfigMaps, ClusterDns.Namespace, target, default))!
            .Data?.Values.Any(text => text.Contains(_layout.Cluster.Metadata.Uid)) == true;

        var metadata = new V1ObjectMeta { Name = ClusterDns.CoreDns, NamespaceProperty = ClusterDns.Namespace };
        var data = new Dictionary<string, string> { ["Corefile"] = corefile };
        await Api.ApplyAsync(KubeResources.ConfigMaps, new V1ConfigMap { Metadata = metadata, Data = data }, default);
        Assert.Equal(("Written", true), (await EnsureAsync(Api, "manage"), await HasBlockAsync()));
        Assert.Equal("Verified", await EnsureAsync(Api, "manage", resolves: true));
        await LookupsThatAreLostChangeNothingForAMinuteAsync();

        metadata.Labels = new Dictionary<string, string> { ["k8s-app"] = "kube-dns" };
        await CreatePodAsync(metadata, CoreDnsPods.Failing(new DateTime(2026, 3, 1, 12, 0, 0, DateTimeKind.Utc), 1).Status);
        Assert.Equal(("RolledBack", false), (await EnsureAsync(Api, "manage"), await HasBlockAsync()));
        V1Service service = (await Api.GetAsync(KubeResources.Services, _layout.Namespace, _layout.DnsName, default))!;
        Assert.Equal(1, BlockEvidence.Parse(service.Metadata.Annotations[BlockEvidence.Annotation]).Rollbacks);
        await Api.DeleteAsync(KubeResources.Pods, ClusterDns.Namespace, metadata.Name, default);
        Assert.Equal(("RolledBack", false), (await EnsureAsync(Api, "manage"), await HasBlockAsync()));

        Assert.Equal("LeftToYou", await EnsureAsync(Api, "instructions"));
        Assert.Equal(("Written", true), (await EnsureAsync(Api, "manage"), await HasBlockAsync()));
        Assert.Equal((null, false), (await EnsureAsync(Api, "off"), await HasBlockAsync()));
        Assert.Equal(data, (await Api.GetAsync(KubeResources.ConfigMaps, ClusterDns.Namespace, ClusterDns.CoreDns, default))!.Data);
    }

    [Fact]
    public async Task A_block_whose_comments_were_dropped_follows_a_new_Service_and_goes_with_the_cluster()
    {
        const string Original = ".:53 {\n}\n";
        await SetCorefileAsync(Original);
        Assert.Equal("Written", await ReconcileAsync("manage"));
        string unmarked = await DropCommentsAsync();
        await Api.DeleteAsync(KubeResources.ConfigMaps, ClusterDns.Namespace, ClusterDns.CoreDns, default);
        await ReconcileAsync("manage");
        await SetCorefileAsync(unmarked);
        Assert.Equal("Verified", await ReconcileAsync("manage"));

        await Api.DeleteAsync(KubeResources.Services, Namespace, _layout.DnsName, default);
        var service = new V1Service { Metadata = _layout.Metadata(_layout.DnsName, "dns"), Spec = new() { Ports = [new() { Port = 53 }] } };
        string address = (await Api.CreateAsync(KubeResources.Services, service, default)).Spec.ClusterIP;
        Assert.NotEqual("ForeignBlock", await ReconcileAsync("manage"));
        string pasted = await DropCommentsAsync();
        Assert.Equal(Original + new CorefileBlock("", "consul", address).Text, pasted);

        await new DnsForwarder(Api, new FakeTimeProvider()).RemoveAsync(_layout, default);
        Assert.Equal(Original, await CorefileAsync());

        // A user who follows the instructions adds the same text, and keeps it.
        Assert.Equal("LeftToYou", await ReconcileAsync("instructions"));
        await SetCorefileAsync(pasted);
        Assert.Equal(("LeftToYou", pasted), (await ReconcileAsync("instructions"), await CorefileAsync()));

        async Task<string?> ReconcileAsync(string mode)
        {
            string? reason = await EnsureAsync(Api, mode, resolves: true);
            _layout = _layout with { Cluster = await GetAsync(ConsulCluster.Resource, "consul") };
            return reason;
        }

        async Task<string> DropCommentsAsync()
        {
            string text = string.Join('\n', (await CorefileAsync()).Split('\n').Where(line => !line.StartsWith('#')));
            await SetCorefileAsync(text);
            return text;
        }
    }

    [Fact]
    public async Task Only_managing_needs_access_to_kube_system()
    {
        using KubeApi limited = KubeApi.Connect(OperatorIdentity.Name, await NamespacedKubeconfigAsync(), TimeProvider.System);
        Assert.Null(await EnsureAsync(limited, "off"));
        Assert.Equal("LeftToYou", await EnsureAsync(limited, "instructions"));
        Assert.Equal("Forbidden", await EnsureAsync(limited, "manage"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Forwarding_that_the_operator_may_not_manage_is_broken_only_if_names_do_not_resolve(bool resolves)
    {
        using KubeApi limited = KubeApi.Connect(OperatorIdentity.Name, await NamespacedKubeconfigAsync(), TimeProvider.System);
        ForwardingState state = (await StateAsync(limited, "manage", resolves))!;
        Assert.Equal(("Forbidden", true, !resolves), (state.Reason, state.IsWarning, state.IsBrokenFor(_layout.Cluster)));
    }

    [Fact]
    public async Task Nothing_is_forwarded_to_a_foreign_Service()
    {
        await PatchAsync(KubeResources.Services, _layout.DnsName, "metadata", """{"ownerReferences": null}""");
        Assert.Equal("NoAddress", await EnsureAsync(Api, "manage"));
    }

    private async Task LookupsThatAreLostChangeNothingForAMinuteAsync()
    {
        var time = new FakeTimeProvider();
        Task<IPAddress[]> found = Task.FromResult<IPAddress[]>([IPAddress.Loopback]);
        Task<IPAddress[]> refused = Task.FromResult<IPAddress[]>([]);
        Task<IPAddress[]> lost = Task.FromException<IPAddress[]>(new TimeoutException());
        Task<IPAddress[]> lookup = found;
        var forwarder = new DnsForwarder(Api, time) { Resolve = (_, _) => lookup };
        Assert.True(await IsVerifiedAsync(found));
        Assert.False(await IsVerifiedAsync(refused));
        Assert.False(await IsVerifiedAsync(lost));

        Assert.True(await IsVerifiedAsync(found));
        Assert.True(await IsVerifiedAsync(lost));
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.False(await IsVerifiedAsync(lost));

        async Task<bool> IsVerifiedAsync(Task<IPAddress[]> result)
        {
            lookup = result;
            return (await forwarder.EnsureAsync(_layout, isConsulUp: true, default))!.IsTrue;
        }
    }

    private async Task<string> CorefileAsync() =>
        (await Api.GetAsync(KubeResources.ConfigMaps, ClusterDns.Namespace, ClusterDns.CoreDns, default))!.Data["Corefile"];

    private Task<V1ConfigMap> SetCorefileAsync(string text)
    {
        var metadata = new V1ObjectMeta { Name = ClusterDns.CoreDns, NamespaceProperty = ClusterDns.Namespace };
        var data = new Dictionary<string, string> { ["Corefile"] = text };
        return Api.ApplyAsync(KubeResources.ConfigMaps, new V1ConfigMap { Metadata = metadata, Data = data }, default);
    }

    private async Task<string?> EnsureAsync(KubeApi api, string mode, bool resolves = false) =>
        (await StateAsync(api, mode, resolves))?.Reason;

    /// <summary>Uses a new forwarder each time, like an operator that has restarted.</summary>
    private async Task<ForwardingState?> StateAsync(KubeApi api, string mode, bool resolves)
    {
        _layout.Cluster.Spec.Dns.Forwarding = mode;
        IPAddress[] addresses = resolves ? [IPAddress.Loopback] : [];
        var forwarder = new DnsForwarder(api, new FakeTimeProvider()) { Resolve = (_, _) => Task.FromResult(addresses) };
        return await forwarder.EnsureAsync(_layout, isConsulUp: true, default);
    }
}
