using K8sConsul.Api;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Dispatch;
using K8sConsul.Timing;

namespace K8sConsul.Server.Replication;

/// <inheritdoc/>
/// <param name="catchUp">Asks this datacenter's leader for a new copy. It returns whether that has succeeded.</param>
internal sealed class ReplicaWait(AclOptions acl, Func<ReplicatedData, CancellationToken, Task<bool>> catchUp, TimeProvider time)
    : IReplicaWait
{
    /// <summary>A copy takes a few round trips between the datacenters. Clients commonly give up after ten seconds or more.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private const string Warning =
        "The primary datacenter has stored this change, but this datacenter may not have copied it yet. See 'consul status'.";

    public async ValueTask<string?> WaitAsync(ReplicatedData data, CancellationToken cancellationToken)
    {
        if (data == ReplicatedData.None || (data == ReplicatedData.Tokens && !acl.ReplicatesTokens))
        {
            return null;
        }

        using var deadline = new Deadline(Timeout, time, cancellationToken);
        try
        {
            return await catchUp(data, deadline.Token).ConfigureAwait(false) ? null : Warning;
        }
        catch (Exception failure) when (failure is OperationCanceledException or ApiRefusedException or ConsensusException)
        {
            return Warning;
        }
    }
}
