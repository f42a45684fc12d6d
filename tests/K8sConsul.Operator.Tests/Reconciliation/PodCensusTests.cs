using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Tests.Support;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Reconcilers;

namespace K8sConsul.Operator.Tests.Reconciliation;

public sealed class PodCensusTests : IDisposable
{
    private static readonly ClusterLayout _layout = new(new ConsulCluster { Metadata = new() { Name = "consul", Uid = "u" } }, "consul");

    private readonly ManualTime _time = new();
    private readonly ScriptedCollection _server = new() { Items = [.. Enumerable.Range(0, 1000).Select(Pod)] };
    private readonly KubeApi _api;
    private readonly PodCensus _census;

    public PodCensusTests()
    {
        _api = _server.Connect();
        _census = new PodCensus(_api, Selection.All, static _ => TimeSpan.FromSeconds(30), _time);
    }

    public void Dispose()
    {
        _api.Dispose();
        _server.Dispose();
    }

    [Fact]
    public async Task A_scan_is_repeated_after_a_pause_that_grows_with_the_pods_or_for_another_subject()
    {
        Assert.Equal(new PodCount(100, new ObjectKey("shop", "web-7")), await CountAsync("a"));
        _time.Advance(TimeSpan.FromSeconds(39));
        await CountAsync("a");
        Assert.Single(_server.Lists);

        _time.Advance(TimeSpan.FromSeconds(1));
        await CountAsync("a");
        await CountAsync("b");
        Assert.Equal(3, _server.Lists.Count);
    }

    [Fact]
    public async Task A_long_scan_does_not_hold_up_reconciles_and_no_result_counts_for_another_subject()
    {
        await CountAsync("a");
        var gate = new TaskCompletionSource();
        _server.ListGate = gate.Task;

        Task<PodCount?> first = CountAsync("b");
        _time.Advance(TimeSpan.FromSeconds(2));
        Assert.Null(await first.InTimeAsync());
        Assert.Null(await CountAsync("b"));

        gate.SetResult();
        Assert.Equal(100, (await Eventually.GetAsync("the scan ends", () => CountAsync("b"))).Count);
        Assert.Equal(2, _server.Lists.Count);
    }

    private static string Pod(int number) => $$$"""{"metadata": {"namespace": "shop", "name": "web-{{{number}}}"}}""";

    private Task<PodCount?> CountAsync(string subject) =>
        _census.CountAsync(_layout, subject, static pod => pod.Name().EndsWith('7'), TestContext.Current.CancellationToken);
}
