using K8sConsul.State.Watching;

namespace K8sConsul.State;

public sealed partial class StateSnapshot
{
    /// <summary>Every request reads it, so the store decodes its rows only when they change.</summary>
    public MigrationStage Migration { get; internal init; } = MigrationStage.None;

    public void WatchMigration(WatchSet watches)
    {
        WatchRestore(watches);
        _ = IndexOf(MigrationRows.Number, watches);
    }

    /// <summary>Whether a key, a session, a query, a config entry or a service other than <c>consul</c> was ever stored.</summary>
    public bool HasHadData(WatchSet? watches = null) =>
        IndexOf(Schema.Kv, watches) > 0
        || IndexOf(Schema.Sessions, watches) > 0
        || IndexOf(Schema.PreparedQueries, watches) > 0
        || IndexOf(Schema.ConfigEntries, watches) > 0
        || IndexOf(IndexNames.ServiceLastExtinction, watches) > 0
        || _tables.All(Schema.Services, watches).Any(static service => service.Id != "consul");
}
