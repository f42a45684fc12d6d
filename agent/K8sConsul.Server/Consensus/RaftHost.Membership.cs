using K8sConsul.Raft;

namespace K8sConsul.Server.Consensus;

/// <summary>Changes of the membership, and handing over leadership.</summary>
public sealed partial class RaftHost
{
    /// <summary>In force here: the newest that the log holds.</summary>
    public RaftConfiguration Configuration => _view.Configuration;

    /// <summary>Proposes a change of one server and waits until it is committed here.</summary>
    /// <exception cref="ConsensusException">Leadership was lost, or the change was refused.</exception>
    public async Task ChangeAsync(ConfigurationChange change, CancellationToken cancellationToken)
    {
        while (true)
        {
            var ended = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
            ProposeResult placed = await CallAsync(_ => _core.ProposeConfiguration(change, ended.SetResult)).ConfigureAwait(false);
            switch (placed.Refusal)
            {
                case Refusal.None:
                    if (!await ended.Task.WaitAsync(cancellationToken).ConfigureAwait(false))
                    {
                        throw ConsensusException.Of(ConsensusFailure.LeadershipLost, _storageFailure);
                    }

                    return;
                case Refusal.ChangePending:
                    // One at a time: wait for the one before by waiting for everything before.
                    await BarrierAsync().ConfigureAwait(false);
                    break;
                case Refusal.NoLeader:
                    throw ConsensusException.Of(ConsensusFailure.NoLeader);
                case Refusal.NotLeader or Refusal.Transferring:
                    throw ConsensusException.Of(ConsensusFailure.NotLeader);
                default:
                    throw new ConsensusException(ConsensusFailure.Overloaded, placed.Detail ?? placed.Refusal.ToString());
            }
        }
    }

    /// <summary>Hands leadership to <paramref name="target"/>, or to the most advanced voter.</summary>
    /// <returns>Why it failed, or null.</returns>
    public async Task<string?> TransferLeadershipAsync(ServerId target, CancellationToken cancellationToken)
    {
        var ended = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        ProposeResult result = await CallAsync(_ => _core.TransferLeadership(target, ended.SetResult)).ConfigureAwait(false);
        return result.IsAccepted
            ? await ended.Task.WaitAsync(cancellationToken).ConfigureAwait(false)
            : result.Detail ?? result.Refusal switch
            {
                Refusal.NotLeader or Refusal.NoLeader => "node is not the leader",
                Refusal.Transferring => "leadership transfer in progress",
                _ => result.Refusal.ToString(),
            };
    }
}
