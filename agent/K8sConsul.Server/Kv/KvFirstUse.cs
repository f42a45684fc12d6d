using K8sConsul.Mesh;
using K8sConsul.Server.Consensus;
using K8sConsul.State;
using K8sConsul.State.Commands;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Kv;

/// <summary>The step with which a cluster begins to use history or expiry, and can no longer go back to release 2.2.</summary>
/// <remarks>
/// It is a command of its own. A transaction that fails marks no format version, although an older server could not read its log entry.
/// </remarks>
public sealed partial class KvFirstUse(StateStore store, ICommandLog log, ILogger<KvFirstUse> logger)
{
    public const string Consequence = "The cluster now stores format version 10, so its servers can no longer go back to release 2.2.";

    public const string Warning = "This is the first use of history or expiry. " + Consequence;

    /// <summary>Call it on the leader, once the request is known to be valid and permitted.</summary>
    /// <returns>The warning for the caller, or null if the version was in use already.</returns>
    /// <exception cref="Api.ApiRefusedException">500: a server cannot read the version.</exception>
    public async ValueTask<string?> BeginAsync()
    {
        if (store.Current.Knows(FormatVersion.Release23))
        {
            return null;
        }

        await log.ApplyAsync(KvSweepCommand.Empty).ConfigureAwait(false);
        LogFirstUse();
        return Warning;
    }

    [LoggerMessage(
        1471,
        LogLevel.Warning,
        "the history or expiry of keys is used for the first time; servers can no longer go back to release 2.2: format_version=10")]
    private partial void LogFirstUse();
}
