using K8sConsul.Api;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Datacenters;
using K8sConsul.Server.Replication;

namespace K8sConsul.Server.Tests.Replication;

public sealed class ReplicaWaitTests
{
    private readonly ManualTime _time = new();
    private readonly CatchUpQueue _queue = new();

    [Fact]
    public async Task A_write_waits_for_a_copy_that_began_after_it_and_shares_that_with_others()
    {
        using var stop = new CancellationTokenSource();
        var begun = new TaskCompletionSource();
        TaskCompletionSource[] copies = [new(), new()];
        int count = 0;
        Task serving = _queue.ServeAsync(Copy, _time, stop.Token);
        Task<string?> first = WaitAsync();
        await begun.Task.InTimeAsync();

        Task<string?>[] later = [WaitAsync(), WaitAsync()];
        copies[0].SetException(new IOException());
        Assert.NotNull(await first.InTimeAsync());
        Assert.DoesNotContain(later, wait => wait.IsCompleted);

        copies[1].SetResult();
        Assert.All(await Task.WhenAll(later).InTimeAsync(), Assert.Null);
        await stop.EndAsync(serving);
        Assert.Equal(2, count);

        Task Copy(CancellationToken cancellationToken)
        {
            begun.TrySetResult();
            return copies[count++].Task;
        }
    }

    [Fact]
    public async Task The_wait_ends_with_a_warning_if_nobody_copies()
    {
        Task<string?> wait = WaitAsync();

        await _time.AdvanceWhenArmedAsync(ReplicaWait.Timeout);

        Assert.Contains("may not have copied", await wait.InTimeAsync(), StringComparison.Ordinal);
    }

    /// <summary>Fails for a new route that passes writes to the primary without saying what they change.</summary>
    [Fact]
    public void Every_route_of_the_primary_declares_its_replicated_data() => Assert.All(
        ServerModules.RoutesForClients(new()).Where(route => route.Primary != PrimaryForwarding.None),
        route => Assert.True(route.Replicated != ReplicatedData.None, route.Path));

    private Task<string?> WaitAsync() => new ReplicaWait(new AclOptions(), (_, stop) => _queue.RequestAsync().WaitAsync(stop), _time)
        .WaitAsync(ReplicatedData.Policies, CancellationToken.None)
        .AsTask();
}
