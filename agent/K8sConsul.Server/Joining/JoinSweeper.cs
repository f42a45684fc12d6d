using K8sConsul.Clustering.Members;
using K8sConsul.Server.Modules;
using K8sConsul.State;
using K8sConsul.State.Joining;

namespace K8sConsul.Server.Joining;

/// <summary>The leader's duty that deletes old join tokens, and the enrolments that <see cref="EnrolmentExpiry"/> has ended.</summary>
internal sealed class JoinSweeper(ServerContext server, ClusterParts cluster)
{
    internal static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var expiry = new EnrolmentExpiry();
        long started = server.Time.GetTimestamp();
        while (true)
        {
            await Task.Delay(Interval, server.Time, cancellationToken).ConfigureAwait(false);
            string[] tokens = await FindOldTokensAsync(cancellationToken).ConfigureAwait(false);
            if (Plan(tokens, expiry, server.Time.GetElapsedTime(started)) is { } command)
            {
                await server.LeaderLog.ApplyAsync(command).ConfigureAwait(false);
            }
        }
    }

    private JoinDeleteCommand? Plan(string[] tokens, EnrolmentExpiry expiry, TimeSpan now)
    {
        StateSnapshot state = server.Store.Current;
        var view = new ReconcileView(cluster.Gossip.Lan(), state, cluster.Raft.View.Configuration);
        IReadOnlyList<string> nodes = expiry.FindEnded(view, now);
        return tokens.Length + nodes.Count > 0 ? new JoinDeleteCommand(tokens, nodes, state.AppliedIndex) : null;
    }

    private async ValueTask<string[]> FindOldTokensAsync(CancellationToken cancellationToken) => OldAt(server.Time.GetUtcNow()) is []
        ? []
        : OldAt(await server.Clock.ConfirmedTimeAsync(cancellationToken).ConfigureAwait(false));

    private string[] OldAt(DateTimeOffset now) =>
    [
        .. server.Store.Current.JoinTokens().Tokens
            .Where(token => now - token.ExpirationTime >= JoinTokenRules.KeptAfterExpiry)
            .Select(static token => token.Id),
    ];
}
