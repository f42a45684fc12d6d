using K8sConsul.Agent.Local;
using K8sConsul.Server.Consensus;
using K8sConsul.State;

namespace K8sConsul.Agent.Lifecycle.Parts;

/// <summary>
/// Keeps a server's own node out of the catalog of HashiCorp's servers. Their leader ignores our servers, so nothing would mark the node as
/// failed or remove it. Create it before the first sync.
/// </summary>
internal sealed class RelaySyncPause
{
    private readonly DataLocation _location;
    private readonly AntiEntropy _sync;

    public RelaySyncPause(DataLocation location, AntiEntropy sync)
    {
        _location = location;
        _sync = sync;
        sync.Pause();
    }

    public async Task FollowAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await _location.WaitAsync(static stage => stage.Mode == MigrationMode.Own, cancellationToken).ConfigureAwait(false);
            _sync.Resume();
            _sync.Resync();
            await _location.WaitAsync(static stage => stage.Mode != MigrationMode.Own, cancellationToken).ConfigureAwait(false);
            _sync.Pause();
        }
    }
}
