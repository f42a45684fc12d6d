using K8sConsul.Server.Consensus;
using K8sConsul.Server.Tests.Support;
using K8sConsul.Storage;

namespace K8sConsul.Server.Tests.Consensus;

/// <summary>The only server has restarted and leads, but its applier is stopped before a write that was acknowledged.</summary>
public sealed class NewLeaderTests : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();
    private readonly FailingFileSystem _files = new();
    private readonly ManualResetEventSlim _mayApply = new();
    private TestPeer _peer = null!;

    public async ValueTask InitializeAsync()
    {
        await using (TestPeer former = await TestPeer.AloneAsync(await OpenAsync()))
        {
            await former.Host.ApplyAsync(await TestPeer.LockAsync(former.Host));
            await former.Host.ApplyAsync(TestPeer.Put("acknowledged"));
        }

        _peer = new TestPeer("s1", new TestNetwork(), await OpenAsync());
        _peer.Host.OnLockDelay = _ => _mayApply.Wait(Eventually.Timeout);
        _peer.Host.Start();
        await _peer.Network.RunUntilAsync(() => _peer.Host.View.IsLeader, "the server leads");
    }

    public async ValueTask DisposeAsync()
    {
        _mayApply.Set();
        await _peer.DisposeAsync();
        _mayApply.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task Its_leadership_is_confirmed_only_when_it_has_applied_the_write()
    {
        Task confirming = ConfirmAsync();
        Assert.False(confirming.IsCompleted);

        _mayApply.Set();

        await confirming.InTimeAsync();
        Assert.Equal("v", _peer.Value("acknowledged"));
    }

    [Fact]
    public async Task The_wait_for_the_confirmation_ends()
    {
        ConsensusException failure = await Assert.ThrowsAsync<ConsensusException>(() => _peer.Network.RunAsync(ConfirmAsync()));

        Assert.Equal(ConsensusFailure.NoLeader, failure.Failure);
    }

    [Fact]
    public async Task With_a_full_disk_the_error_names_the_cause()
    {
        _files.IsFull = true;
        Task write = _peer.Host.ApplyAsync(TestPeer.Put("large", new string('x', 9000))).AsTask();
        await Assert.ThrowsAsync<ConsensusException>(() => _peer.Network.RunAsync(write));

        ConsensusException failure = await Assert.ThrowsAsync<ConsensusException>(() => _peer.Network.RunAsync(ConfirmAsync()));

        Assert.Equal(ConsensusFailure.OutOfSpace, failure.Failure);
    }

    private Task ConfirmAsync() => _peer.Host.ConfirmLeadershipAsync(TestContext.Current.CancellationToken).AsTask();

    private Task<RaftStorage> OpenAsync() =>
        RaftStorage.OpenAsync(_files, _directory.Path, new WriteAheadLogOptions { SegmentBytes = 8192 });
}
