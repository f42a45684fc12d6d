using K8sConsul.Mesh;
using K8sConsul.Server.Consensus;
using K8sConsul.State;
using K8sConsul.State.Commands;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Kv;

/// <summary>The step with which a cluster begins to use history or expiry, and can no longer go back to release 2.2.</summary>
/// <param name="becomeFresh">Waits until this server has applied all that is committed. It returns false without a leader.</param>
public sealed partial class KvFirstUse(
    StateStore store, ICommandLog log, Func<CancellationToken, ValueTask<bool>> becomeFresh, ILogger<KvFirstUse> logger)
{
    public const string Consequence = "The cluster now stores format version 10, so its servers can no longer go back to release 2.2.";

    public const string Warning = "This is the first use of history or expiry. " + Consequence;

    /// <summary>Applies a command with a rule or a TTL. One that would fail is not proposed, so it cannot be the first use.</summary>
    /// <returns>The result, and the warning for the caller if this was the first use.</returns>
    /// <exception cref="Api.ApiRefusedException">500: a server cannot read the version.</exception>
    public async ValueTask<(CommandResult Result, string? Warning)> ApplyAsync(ChangeCommand command, CancellationToken cancellationToken)
    {
        bool isFirst = !store.Current.Knows(FormatVersion.Release23);
        if (isFirst && await becomeFresh(cancellationToken).ConfigureAwait(false) && store.DryRun(command) is { Succeeded: false } failure)
        {
            return (failure, null);
        }

        ApplyOutcome outcome = await log.ApplyAsync(command).ConfigureAwait(false);
        CommandResult result = outcome.Result;
        if (!isFirst || outcome.IsWithheld)
        {
            return (result, null);
        }

        LogFirstUse();
        if (!result.Succeeded)
        {
            // Another write came in between. A refused command marks no format version, but an older server cannot read its log entry.
            await log.ApplyAsync(KvSweepCommand.Empty).ConfigureAwait(false);
        }

        return (result, Warning);
    }

    [LoggerMessage(
        1471,
        LogLevel.Warning,
        "the history or expiry of keys is used for the first time; servers can no longer go back to release 2.2: format_version=10")]
    private partial void LogFirstUse();
}
