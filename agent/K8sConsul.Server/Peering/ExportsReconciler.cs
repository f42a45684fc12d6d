using K8sConsul.Server.Api;
using K8sConsul.Server.Consensus;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Peering;

/// <summary>The leader's duty for exports that stand in the configuration: a cluster without any begins with them. Those that it has are left as they are.</summary>
internal sealed partial class ExportsReconciler(ExportedServicesRecord configured, StateStore store, ReadableLog log, TimeProvider time, ILogger<ExportsReconciler> logger)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(30);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (store.Current.ExportedServices().Exports is null)
        {
            try
            {
                await log.ApplyAsync(new ExportedServicesCommand(configured, CheckIndex: 0)).ConfigureAwait(false);
                return;
            }
            catch (ApiRefusedException refusal)
            {
                LogRefused(refusal.Message);
                await Task.Delay(RetryInterval, time, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    [LoggerMessage(1281, LogLevel.Warning, "will try again to export what the configuration says: error={Error}")]
    private partial void LogRefused(string error);
}
