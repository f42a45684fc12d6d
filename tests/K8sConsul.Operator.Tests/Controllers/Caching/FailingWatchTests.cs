using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using K8sConsul.Controllers.Tests.Support;
using K8sConsul.Operator.GatewayApi;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Controllers.Tests.Caching;

/// <summary>One failed request about a kind that is not installed must not keep an alert firing.</summary>
public sealed class FailingWatchTests
{
    [Theory]
    [InlineData(false, 1.0)]
    [InlineData(true, 0.0)]
    public async Task A_failure_is_counted_unless_the_kind_may_be_missing(bool mayBeMissing, double expected)
    {
        using var stop = new CancellationTokenSource();
        var informer = new Informer<V1PodTemplate>(new Unreachable(mayBeMissing), new FakeTimeProvider(), NullLogger.Instance);

        // The list fails at once, so the call returns when the informer pauses.
        Task running = informer.RunAsync(stop.Token);
        double counted = WatchMetrics.Failing.WithLabels("PodTemplate").Value;
        await stop.CancelAsync();
        await running.WaitAsync(Eventually.Timeout);

        Assert.NotNull(informer.Failure);
        Assert.Equal(expected, counted);
    }

    [Fact]
    public async Task A_kind_that_is_not_served_is_listed_again_after_a_failure()
    {
        await using FakeApiServer server = await FakeApiServer.StartAsync();
        using KubeApi api = server.Connect("operator");
        var source = new DiscoveredSource<V1Service>(api, [], Selection.All, new FakeTimeProvider());

        Assert.Empty((await source.ListAsync(static service => service, TestContext.Current.CancellationToken)).Items);
        Assert.False(source.CanResume);
    }

    /// <summary>No other test watches this kind, so none changes its gauge.</summary>
    private sealed class Unreachable(bool mayBeMissing) : IResourceSource<V1PodTemplate>
    {
        public bool MayBeMissing => mayBeMissing;

        public Task<ResourceList<V1PodTemplate>> ListAsync(Func<V1PodTemplate, V1PodTemplate?> reduce, CancellationToken cancellation) =>
            Task.FromException<ResourceList<V1PodTemplate>>(new HttpRequestException("connection refused"));

        public IAsyncEnumerable<WatchEvent<V1PodTemplate>> WatchAsync(string resourceVersion, CancellationToken cancellation) =>
            AsyncEnumerable.Empty<WatchEvent<V1PodTemplate>>();
    }
}
