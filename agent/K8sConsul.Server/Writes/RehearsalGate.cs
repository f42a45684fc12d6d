using System.Globalization;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Server.Consensus;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Limits;
using K8sConsul.Timing;

namespace K8sConsul.Server.Writes;

/// <summary>
/// Keeps a command from stopping servers. Raft copies every entry to every server, so before a command is proposed, a
/// <see cref="Rehearsal"/> must show that all of them can read it, apply it, and restore its result.
/// </summary>
/// <remarks>
/// Nearly all commands are small, and are rehearsed at once on their own thread. A large one takes as much memory in its rehearsal as
/// when it is applied, so large ones take turns, from the start of the rehearsal until they are applied.
/// </remarks>
/// <param name="findRelease23">Names a server that may still run release 2.3 or an earlier one, or returns null.</param>
/// <param name="barrier">Waits until all that was proposed before is applied, and returns the index of the last applied entry.</param>
internal sealed class RehearsalGate(
    StateStore store, DataGauge data, Func<string?> findRelease23, Func<ValueTask<ulong>> barrier, TimeProvider time)
{
    /// <summary>A small command stays within this memory on every release. The reserve for consensus covers it.</summary>
    private const int SmallBytesMax = 2 * 1024 * 1024;

    /// <summary>A few milliseconds.</summary>
    private const int SmallStepsMax = 10_000;

    /// <summary>Decoding cannot be interrupted, and takes several times the size of the entry.</summary>
    private const int SmallEntryBytesMax = 128 * 1024;

    private const string SplitRemedy = "split it into smaller requests";

    private static readonly TimeSpan _turnTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Completes when the last large command has had its turn.</summary>
    private Task _lastTurn = Task.CompletedTask;

    /// <exception cref="ApiRefusedException">400: it exceeds a limit. 503: it lacks memory. 429: its turn did not come.</exception>
    public ValueTask<RehearsedWrite> RehearseAsync(StateCommand command, WriteOrigin origin)
    {
        if (command is ChangeCommand change && change.IsBoundedBySize(store.Current))
        {
            return new(new RehearsedWrite { Entry = command is KvCommand ? null : command.Encode() });
        }

        if (!WriteLimits.TryEncode(command, out byte[]? entry, out string? problem))
        {
            throw NotStorable(problem);
        }

        // The leader only copies names, such as those of the primary datacenter's config entries, so ambiguous ones pass too.
        if (origin == WriteOrigin.Leader)
        {
            string? unreadable = Rehearsal.Run(store.Current, entry, SmallBytesMax, SmallStepsMax).Unreadable;
            return unreadable is null ? new(new RehearsedWrite { Entry = entry }) : throw NotStorable(unreadable);
        }

        // A retention rule multiplies the cost of a deletion, so it must not overtake one that is being rehearsed.
        bool needsTurn = entry.Length > SmallEntryBytesMax || command is KvRetentionCommand;
        return needsTurn ? RehearseInTurnAsync(entry) : RehearseIfSmallAsync(entry);
    }

    /// <summary>Returns the refusal that a small command would get on a state. Null if it gets none, or if it is not small.</summary>
    public static CommandResult? FindRefusal(StateSnapshot state, StateCommand command) =>
        WriteLimits.TryEncode(command, out byte[]? entry, out _) && entry.Length <= SmallEntryBytesMax
            ? Rehearsal.Run(state, entry, SmallBytesMax, SmallStepsMax).Refusal
            : null;

    private async ValueTask<RehearsedWrite> RehearseIfSmallAsync(byte[] entry)
    {
        RehearsalResult result = Rehearse(entry, SmallBytesMax, SmallStepsMax);

        // An entry that is still on its way could make a refused command succeed, with records that nothing has checked.
        ulong index = 0;
        if (result.Refusal is not null)
        {
            index = await barrier().ConfigureAwait(false);
            result = Rehearse(entry, SmallBytesMax, SmallStepsMax);
        }

        return result is { End: RehearsalEnd.Complete, Cost.Release23Bytes: <= SmallBytesMax }
            ? Conclude(entry, result, index)
            : await RehearseInTurnAsync(entry).ConfigureAwait(false);
    }

    /// <param name="barrierIndex">The state was current at this index, so a refusal there is the command's result.</param>
    private static RehearsedWrite Conclude(byte[] entry, RehearsalResult result, ulong barrierIndex) => new()
    {
        Entry = entry,
        EnlargementBytes = result.EnlargementBytes,
        Withheld = result.Refusal is { } refusal ? new ApplyOutcome(barrierIndex, refusal) { IsWithheld = true } : null,
    };

    private async ValueTask<RehearsedWrite> RehearseInTurnAsync(byte[] entry)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task former = Interlocked.Exchange(ref _lastTurn, done.Task);
        try
        {
            await former.WaitAsync(_turnTimeout, time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // Those behind this command must still wait for those before it.
            _ = former.ContinueWith(_ => done.SetResult(), TaskScheduler.Default);
            throw new ApiRefusedException(429, "Too many large writes are waiting; nothing was changed, so try again");
        }

        try
        {
            ulong index = await barrier().ConfigureAwait(false);
            RehearsalResult result = await RehearseLargeAsync(entry).ConfigureAwait(false);
            return Conclude(entry, result, index) with { KeptBytes = result.Cost.Bytes, Turn = done };
        }
        catch
        {
            done.SetResult();
            throw;
        }
    }

    /// <returns>A complete rehearsal of a command that fits into the memory of every server.</returns>
    private async Task<RehearsalResult> RehearseLargeAsync(byte[] entry)
    {
        long room = data.RoomForEntry();
        RehearsalResult result = await RehearseAsideAsync(entry, room).ConfigureAwait(false);
        if (FindShortage(result, room) is null)
        {
            return result;
        }

        // The gauge counts garbage and what readers keep alive, so a command is refused only when neither is left.
        long confirmedRoom = await data.ConfirmRoomForEntryAsync().ConfigureAwait(false);
        for (int round = 0; ; round++)
        {
            if (result.End == RehearsalEnd.OutOfMemory && confirmedRoom > room)
            {
                result = await RehearseAsideAsync(entry, confirmedRoom).ConfigureAwait(false);
            }

            if (FindShortage(result, confirmedRoom) is not { } shortage)
            {
                return result;
            }

            if (round == DataGauge.FreeingRoundsMax || !await data.TryFreeMoreAsync().ConfigureAwait(false))
            {
                data.CountRefusal();
                throw new ApiRefusedException(503, $"Not enough memory: {shortage}. Nothing was changed");
            }

            room = confirmedRoom;
            confirmedRoom = data.RoomForEntry();
        }
    }

    private Task<RehearsalResult> RehearseAsideAsync(byte[] entry, long bytesMax) => LongWork.RunAsync(
        () =>
        {
            long stepsMax = Rehearsal.StepsMaxFor(store.Current);
            RehearsalResult result = Rehearse(entry, bytesMax, stepsMax);
            if (result.End == RehearsalEnd.OutOfSteps)
            {
                throw NotStorable(string.Create(
                    CultureInfo.InvariantCulture, $"it would make more than the limit of {stepsMax} changes at once; {SplitRemedy}"));
            }

            return result;
        },
        CancellationToken.None);

    private RehearsalResult Rehearse(byte[] entry, long bytesMax, long stepsMax)
    {
        RehearsalResult result = Rehearsal.Run(store.Current, entry, bytesMax, stepsMax);
        string? problem = result.Unreadable ?? result.AmbiguousName;
        return problem is null ? result : throw NotStorable(problem);
    }

    /// <remarks>The servers of a cluster are meant to have the same memory limit, so this server's room stands for that of all.</remarks>
    private string? FindShortage(RehearsalResult result, long room)
    {
        if (result.End == RehearsalEnd.OutOfMemory)
        {
            return $"applying this write needs more than the {MemoryText.Mebibytes(room)} that are free; {SplitRemedy}, "
                + "or raise the limit of all servers";
        }

        if (result.Cost.Release23Bytes > room && findRelease23() is { } server)
        {
            return $"server {server} may run release 2.3 or an earlier one, which needs more than the {MemoryText.Mebibytes(room)} "
                + $"that are free to apply this write; {SplitRemedy}, or upgrade all servers first";
        }

        return null;
    }

    private static ApiRefusedException NotStorable(string problem) =>
        ApiRefusedException.BadRequest($"the write cannot be stored: {problem}");
}
