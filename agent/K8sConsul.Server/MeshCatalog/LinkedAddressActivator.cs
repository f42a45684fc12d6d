using K8sConsul.Mesh;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Writes;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.MeshCatalog;

/// <summary>A leader duty that turns on the virtual IPs of linked services when the first terminating gateway is healthy.</summary>
/// <remarks>
/// The command shuts out servers of release 2.0 for good. An entry that they stored must not cause that by itself, so the duty waits for
/// a gateway, which that release cannot run.
/// </remarks>
internal sealed class LinkedAddressActivator(StateStore store, ICommandLog log, FormatGate formats, TimeProvider time)
{
    /// <summary>How often the servers are asked again during an upgrade.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(10);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            using var watches = new WatchSet();
            if (!store.Current.LacksLinkedAddresses(watches))
            {
                await watches.Signalled.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
            else if (await formats.AllServersReadAsync(FormatVersion.Release21, cancellationToken).ConfigureAwait(false))
            {
                await log.ApplyAsync(new ConfigEntryCommand([]) { ActivatesLinkedAddresses = true }).ConfigureAwait(false);
            }
            else
            {
                await Task.Delay(RetryInterval, time, cancellationToken).ConfigureAwait(false);
            }
        }
    }
}
