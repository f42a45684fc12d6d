using K8sConsul.Server.Consensus;
using K8sConsul.Server.Endpoints;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.AgentCertificates;

/// <summary>
/// The leader's duty for client agents' certificates: there is an authority, and a restore of a state without it does not lose it, because agents go on
/// with what it has signed.
/// </summary>
internal sealed class AgentCaReconciler(AgentCas authorities, ICommandLog log, TimeProvider time)
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(1);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<AgentCa> before = [];
        while (true)
        {
            var present = authorities.All.Select(static authority => authority.Record.Id).ToHashSet(StringComparer.Ordinal);
            foreach (AgentCa lost in before.Where(authority => !present.Contains(authority.Record.Id)))
            {
                await AddAsync(lost.Record).ConfigureAwait(false);
            }

            DateTimeOffset now = time.GetUtcNow();
            if (authorities.Newest?.IsYoung(now) != true)
            {
                await AddAsync(AgentCa.Create(Uuid.Create(), now)).ConfigureAwait(false);
            }

            before = authorities.All;
            await Task.Delay(LookInterval, time, cancellationToken).ConfigureAwait(false);
        }
    }

    private Task AddAsync(AgentCaRecord authority) => log.ApplyAsync(new AgentCaCommand(authority)).AsTask();
}
