using System.Diagnostics;
using K8sConsul.Raft;
using K8sConsul.Server.Telemetry;
using K8sConsul.State.Commands;

namespace K8sConsul.Server.Consensus;

/// <summary>The spans of proposals, while somebody exports them.</summary>
public sealed partial class RaftHost
{
    private async ValueTask<ApplyOutcome> ApplyTracedAsync(StateCommand command, byte[] entry)
    {
        using Activity? span = Spans.Within("raft apply");
        span?.SetTag("raft.command", command.GetType().Name);
        return await ProposeAsync(PendingProposal.Of(entry, span?.Context ?? default)).ConfigureAwait(false);
    }

    /// <summary>Of the proposals whose entries are about to be saved: the calls that share one flush.</summary>
    private SaveTrace? TraceOf(Ready ready)
    {
        if (ready.Entries.IsEmpty || Node.Role != RaftRole.Leader)
        {
            return null;
        }

        LogIndex first = ready.Entries.Span[0].Index;
        List<ActivityContext> calls = [.. _core.Placed.Cast<PendingProposal>()
            .Where(proposal => proposal.Place.Index >= first && proposal.Trace != default).Select(proposal => proposal.Trace)];
        return calls.Count == 0 ? null : new SaveTrace(calls, _time.GetUtcNow());
    }

    private sealed record SaveTrace(IReadOnlyList<ActivityContext> Calls, DateTimeOffset Began)
    {
        public void End(DateTimeOffset now)
        {
            foreach (ActivityContext call in Calls)
            {
                Spans.Record("raft save", call, Began, now);
            }
        }
    }
}
