using K8sConsul.State;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.Consensus;

/// <summary>Says whether the local state is the datacenter's data. It is, except during a migration from HashiCorp's Consul.</summary>
/// <param name="hasSource">Whether this server has <c>migration.source</c>.</param>
public sealed class DataLocation(StateStore store, bool hasSource)
{
    private static readonly MigrationStage _unstored = new(0, MigrationMode.Relaying);

    /// <summary>The setting chooses only the first mode of an empty cluster, so that no restart returns to old data.</summary>
    public MigrationStage Stage => StageOf(store.Current);

    /// <inheritdoc cref="MigrationStage.UsesSource"/>
    public bool UsesSource => Stage.UsesSource;

    /// <summary>Whether the cluster relays, and this server does not know where to.</summary>
    public bool LacksSource => !hasSource && store.Current.Migration.UsesSource;

    public async Task<MigrationStage> WaitAsync(Func<MigrationStage, bool> isReached, CancellationToken cancellationToken)
    {
        while (true)
        {
            StateSnapshot state = store.Current;
            MigrationStage stage = StageOf(state);
            if (isReached(stage))
            {
                return stage;
            }

            using var watches = new WatchSet();
            state.WatchMigration(watches);
            if (stage == _unstored)
            {
                _ = state.HasHadData(watches);
            }

            await watches.Signalled.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Wraps a duty, so that it runs only while the local state is the data and may change. It starts anew after that.</summary>
    internal Func<CancellationToken, Task> Suspending(Func<CancellationToken, Task> duty) => async cancellationToken =>
    {
        // Without the setting, a leader cannot leave the mode Own.
        if (!hasSource && Stage.Mode == MigrationMode.Own)
        {
            await duty(cancellationToken).ConfigureAwait(false);
            return;
        }

        do
        {
            await WaitAsync(static stage => stage.Mode == MigrationMode.Own, cancellationToken).ConfigureAwait(false);
        }
        while (!await Interruptions.TryFinishAsync(duty, WaitForOtherModeAsync, cancellationToken).ConfigureAwait(false));
    };

    private Task WaitForOtherModeAsync(CancellationToken cancellationToken) =>
        WaitAsync(static stage => stage.Mode != MigrationMode.Own, cancellationToken);

    private MigrationStage StageOf(StateSnapshot state) =>
        hasSource && state.Migration.Number == 0 && !state.HasHadData() ? _unstored : state.Migration;
}
