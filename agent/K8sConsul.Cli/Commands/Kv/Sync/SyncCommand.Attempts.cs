using K8sConsul.Cli.Commands.Kv.History;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Timing;

namespace K8sConsul.Cli.Commands.Kv.Sync;

/// <content>Writing while others write too. A sync reports success only if the prefix was equal to the source at one moment.</content>
internal sealed partial class SyncCommand
{
    private const int AttemptsMax = 10;

    /// <summary>After so many attempts, changes that do not concern the sync no longer hold it up, as they may never end.</summary>
    private const int PatientAttemptsMax = 4;

    private static readonly ExponentialBackoff _pauses = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(2));

    /// <summary>
    /// With the check of the settings, one transaction proves that moment. Otherwise a read after the writes does, which needs no change.
    /// </summary>
    /// <param name="reading">Its plan has writes, and they have been shown.</param>
    /// <param name="read">Reads the prefix again.</param>
    private int WriteUntilEqual(ConsulClient client, Reading reading, Func<Reading> read, string scope)
    {
        HashSet<string> written = new(StringComparer.Ordinal);
        int code = ExitCode.Failure;
        try
        {
            code = WriteInAttempts(client, reading, read, scope, written);
            return code;
        }
        finally
        {
            if (code != ExitCode.Success && written.Count > 0)
            {
                Terminal.Error("The prefix may have a mixture of this source and other changes.");
            }
        }
    }

    /// <param name="written">Gets the keys of each attempt that has written anything.</param>
    private int WriteInAttempts(ConsulClient client, Reading reading, Func<Reading> read, string scope, HashSet<string> written)
    {
        bool usesCheck = true;
        for (int attempt = 1; attempt <= AttemptsMax; attempt++)
        {
            KeyWrites writes = reading.Plan.Writes;
            if (StopBeforeWriting(writes) is { } code)
            {
                return code;
            }

            TxnOperation? check = usesCheck && writes.IsOneTransaction ? reading.Check.ToOperation() : null;
            WriteOutcome outcome = Apply(client, writes, scope, check);
            if (outcome.Done > 0)
            {
                written.UnionWith(writes.Changes.Select(static change => change.Key));
            }

            if (outcome.Failure is null && check is not null)
            {
                return ReportSuccess(written.Count, scope);
            }

            if (outcome is { HasStoppedHalfway: true } or { Failure: not null, IsCheckRefused: false, Refused: [] })
            {
                return ReportFailure(outcome);
            }

            Reading next = read();
            if (next.Plan.Writes.Changes.Count == 0)
            {
                return ReportSuccess(written.Count, scope);
            }

            bool hasSameBasis = next.Plan.Writes.HasSameBasis(writes);
            if (outcome.IsCheckRefused)
            {
                // If no setting has changed, the format version, the servers' release or the token does not allow the check.
                usesCheck = next.Check != reading.Check && !(hasSameBasis && attempt >= PatientAttemptsMax);
            }
            else if (outcome.Failure is not null && !outcome.Refused.Exists(next.HasChangedSince))
            {
                return ReportFailure(outcome);
            }
            else
            {
                // Two syncs that repair each other's writes at the same time would leave a mixture again.
                Task.Delay(_pauses.PauseWithJitter(attempt - 1, Random.Shared), Terminal.Clock).GetAwaiter().GetResult();
                next = read();
            }

            if (next.Plan.Writes.Changes.Count == 0)
            {
                return ReportSuccess(written.Count, scope);
            }

            if (next.Accident is { } accident)
            {
                return RefuseAccident(accident);
            }

            if (!next.Plan.Writes.HasSameBasis(writes) && attempt < AttemptsMax)
            {
                Terminal.Print($"Keys {scope} have changed meanwhile. This is the new difference:");
                Show(next.Plan.Writes);
            }

            reading = next;
        }

        string state = written.Count > 0 ? string.Empty : ". Nothing was written";
        return Fail($"{FailedText}: keys {scope} have changed during each of {AttemptsMax} attempts{state}");
    }

    /// <summary>One read of the prefix, and what follows from it.</summary>
    /// <param name="Entries">Without the excluded ones.</param>
    /// <param name="Accident">Why the plan looks like a mistake; null if it does not, or if the user allows it.</param>
    private sealed record Reading(List<KvPair> Entries, SettingsCheck Check, SyncPlan Plan, string? Accident)
    {
        /// <summary>False means that the operation was refused for another reason, such as a missing permission.</summary>
        public bool HasChangedSince(TxnKvOperation operation) =>
            (Entries.Find(entry => entry.Key == operation.Key)?.ModifyIndex ?? 0) != operation.Index;
    }
}
