using System.Runtime.CompilerServices;
using K8sConsul.Api;
using K8sConsul.Server.Consensus;
using K8sConsul.State.Commands;

namespace K8sConsul.Server.Writes;

/// <summary>The way of a command to the log: all checks that the leader makes before it proposes one, in their order.</summary>
/// <remarks>Only the commands that the leader makes from gossip and from its own configuration bypass it. Those are bounded.</remarks>
/// <param name="propose">Proposes a command, given with its encoded form.</param>
internal sealed class WritePath(
    FormatGate formats,
    LockGate locks,
    RehearsalGate rehearsals,
    GrowthGate growth,
    Func<StateCommand, byte[], ValueTask<ApplyOutcome>> propose)
{
    /// <summary>The log for a part of the server whose commands all have this origin.</summary>
    public ICommandLog LogFor(WriteOrigin origin) => new OriginLog(this, origin);

    /// <inheritdoc cref="ICommandLog.ApplyAsync"/>
    /// <exception cref="ApiRefusedException">One of the gates has refused the command, and nothing was changed.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<ApplyOutcome> ApplyAsync(StateCommand command, WriteOrigin origin)
    {
        // 1. Every server's release can read it. This comes first, because it may ask other servers, and must hold no turn meanwhile.
        await formats.RequireReadersAsync(command.RequiredVersion(), CancellationToken.None).ConfigureAwait(false);

        // 2. It acquires no key that is held or within its lock delay. Other attempts at its keys wait until it is applied.
        using LockTurn turn = await locks.TakeTurnAsync(command).ConfigureAwait(false);
        if (turn.Withheld is { } lost)
        {
            return lost;
        }

        // 3. Every server can decode and apply it. If it is large, other large commands wait until it is applied.
        using RehearsedWrite write = await rehearsals.RehearseAsync(command, origin).ConfigureAwait(false);
        if (write.Withheld is { } refused)
        {
            return refused;
        }

        // 4. What it adds fits into memory. This needs the figures of the rehearsal.
        await growth.AdmitAsync(command, write, origin).ConfigureAwait(false);

        return await propose(command, write.Entry ?? command.Encode()).ConfigureAwait(false);
    }

    private sealed class OriginLog(WritePath path, WriteOrigin origin) : ICommandLog
    {
        public ValueTask<ApplyOutcome> ApplyAsync(StateCommand command) => path.ApplyAsync(command, origin);
    }
}
