using System.Runtime.CompilerServices;
using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;
using K8sConsul.Server.Consensus;
using K8sConsul.State;
using K8sConsul.State.Commands;

namespace K8sConsul.Server.ConfigEntries;

/// <summary>Computes changes from a state. It may run several times. Null means that a check-and-set index did not match.</summary>
internal delegate IReadOnlyList<ConfigEntryChange>? ConfigEntryEdit(StateSnapshot state);

/// <summary>The leader's writes of config entries. Each takes effect only on the state against which it was validated.</summary>
internal sealed class ConfigEntryWriter(StateStore store, ICommandLog log)
{
    /// <summary>Writes take turns, so only a former leader's entries, replication or a restore can cause another attempt.</summary>
    private const int AttemptsMax = 8;

    private StrongBox<Task> LastWrite { get; init; } = new(Task.CompletedTask);

    /// <summary>A writer for commands of another origin. It takes turns with this one.</summary>
    public ConfigEntryWriter WithLog(ICommandLog other) => new(store, other) { LastWrite = LastWrite };

    /// <param name="cas">The expected modify index, with 0 for an absent entry. Null accepts any.</param>
    /// <inheritdoc cref="EditAsync"/>
    public async Task<bool> WriteAsync(ConfigEntryChange change, ulong? cas, CancellationToken cancellationToken)
    {
        try
        {
            return await CompareAndSetAsync(change).ConfigureAwait(false);
        }
        catch (ApiRefusedException refused) when (refused.Code == RefusalCode.UpgradeRequired
            && change.Entry.WithoutTenancy().RequiredVersion() < change.Entry.RequiredVersion())
        {
            // Release 2.0 accepts these fields and drops them, so the write must also succeed during an upgrade.
            return await CompareAndSetAsync(change with { Entry = change.Entry.WithoutTenancy() }).ConfigureAwait(false);
        }

        Task<bool> CompareAndSetAsync(ConfigEntryChange next) => EditAsync(
            state => cas is null || cas == (Stored(state, next)?.ModifyIndex ?? 0) ? [next] : null, cancellationToken);
    }

    /// <returns>False if a check-and-set index did not match.</returns>
    /// <exception cref="ApiRefusedException">The changes conflict with other entries, or a server cannot read them.</exception>
    public async Task<bool> EditAsync(ConfigEntryEdit edit, CancellationToken cancellationToken)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref LastWrite.Value!, done.Task).ConfigureAwait(false);
        try
        {
            for (int attempt = 0; attempt < AttemptsMax; attempt++)
            {
                cancellationToken.ThrowIfCancellationRequested();
                StateSnapshot state = store.Current;
                if (edit(state) is not { } changes)
                {
                    return false;
                }

                // The first mesh record shuts out older servers for good, which deleting nothing must not do.
                if (!state.KnowsMesh && changes.All(change => change.IsDeletion && Stored(state, change) is null))
                {
                    return true;
                }

                if ((await log.ApplyAsync(CommandFor(state, changes)).ConfigureAwait(false)).Result.Succeeded)
                {
                    return true;
                }
            }

            throw ApiRefusedException.Failed("config entries changed while the write was validated; try again");
        }
        finally
        {
            done.SetResult();
        }
    }

    /// <remarks>A write that changes nothing still goes through the log, which shows that the state was the latest.</remarks>
    private static StateCommand CommandFor(StateSnapshot state, IReadOnlyList<ConfigEntryChange> changes)
    {
        // Servers without the mesh read this older command, which has no place for later fields.
        if (!state.KnowsMesh
            && changes is [{ Entry: ExportedServicesEntry { Name: ExportedServicesEntry.EntryName } exports } only]
            && exports.RequiredVersion() == FormatVersion.ExportedServices)
        {
            return new ExportedServicesCommand(only.IsDeletion ? null : exports, Stored(state, only)?.ModifyIndex ?? 0);
        }

        ConfigEntryChange[] effective = [.. changes.Where(change => HasEffect(change, Stored(state, change)))];
        IConfigEntries entries = state.ConfigEntryView();
        foreach ((ConfigEntry entry, bool isDeletion) in effective)
        {
            string? conflict = isDeletion
                ? ConfigEntryGraph.CheckDelete(entries, entry.Kind, entry.Name)
                : ConfigEntryGraph.CheckWrite(entries, entry);
            if (conflict is not null)
            {
                throw ApiRefusedException.Failed(conflict);
            }
        }

        return new ConfigEntryCommand(effective, state.ConfigEntriesIndex);
    }

    private static bool HasEffect(ConfigEntryChange change, ConfigEntry? stored) =>
        stored is null ? !change.IsDeletion : change.IsDeletion || !stored.HasSameContent(change.Entry);

    private static ConfigEntry? Stored(StateSnapshot state, ConfigEntryChange change) =>
        state.ConfigEntry(change.Entry.Kind, change.Entry.Name).Entry;
}
