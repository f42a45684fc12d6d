using K8sConsul.Raft;

namespace K8sConsul.Server.Consensus;

/// <summary>The first configuration of a cluster.</summary>
public sealed partial class RaftHost
{
    private (RaftConfiguration Configuration, TaskCompletionSource<bool> Done)? _bootstrap;

    /// <summary>
    /// Writes the first configuration of a cluster, unless this server has ever been part of one. Servers that do so with the
    /// same members independently of each other form one cluster.
    /// </summary>
    /// <returns>False when there is a log, a snapshot or a term already.</returns>
    /// <exception cref="ConsensusException">The loop has ended.</exception>
    public async Task<bool> BootstrapAsync(RaftConfiguration configuration)
    {
        var done = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        await CallAsync(_ =>
        {
            _bootstrap?.Done.TrySetResult(false);
            _bootstrap = (configuration, done);
            return true;
        }).ConfigureAwait(false);
        return await done.Task.ConfigureAwait(false);
    }

    /// <summary>The core reads its log only when it is made, so a bootstrapped log gets a new one. Nothing can be under way in it.</summary>
    private async Task BootstrapAsync()
    {
        (RaftConfiguration configuration, TaskCompletionSource<bool> done) = _bootstrap!.Value;
        bool written = _core.IsPristine && await _storage.BootstrapAsync(configuration).ConfigureAwait(false);
        if (written)
        {
            MakeNode(_storage.InitialState());
        }

        _bootstrap = null;
        done.TrySetResult(written);
    }

    private void FailBootstrap()
    {
        _bootstrap?.Done.TrySetException(ConsensusException.Of(ConsensusFailure.Stopping));
        _bootstrap = null;
    }
}
