using K8sConsul.State.Commands;
using K8sConsul.State.Transactions;

namespace K8sConsul.State;

/// <summary>Stores the <see cref="MigrationStage"/> in the table of indexes. A cluster that has never migrated has no such rows.</summary>
internal static class MigrationRows
{
    public const string Family = "migration.";
    public const string Number = Family + "stage";

    private const string Mode = Family + "mode";
    private const string SourceIndex = Family + "source-index";

    public static MigrationStage Read(StateTransaction tables)
    {
        ulong number = ValueOf(Number);
        return number == 0 ? MigrationStage.None : new MigrationStage(number, (MigrationMode)ValueOf(Mode), ValueOf(SourceIndex));

        ulong ValueOf(string name) => tables.Get(Schema.Indexes, new(name))?.Value ?? 0;
    }

    public static void Write(StateTransaction tables, MigrationStage stage)
    {
        tables.Set(Schema.Indexes, new IndexRecord(Number, stage.Number));
        tables.Set(Schema.Indexes, new IndexRecord(Mode, (ulong)stage.Mode));
        tables.Set(Schema.Indexes, new IndexRecord(SourceIndex, stage.SourceIndex));
    }

    /// <summary>The stage belongs to the cluster and not to its data, so a restore keeps it, and drops that of the snapshot.</summary>
    public static Tables Keep(MigrationStage stage, Tables restored, ulong index)
    {
        var edits = new StateTransaction(restored);
        if (Read(edits) == stage)
        {
            return restored;
        }

        edits.Begin(index);
        if (stage == MigrationStage.None)
        {
            Array.ForEach([Number, Mode, SourceIndex], name => edits.Remove(Schema.Indexes, new(name)));
        }
        else
        {
            // An earlier release would ignore the rows, and answer from a copy that is not in use.
            Write(edits, stage);
            edits.MarkVersionOf(new RaiseFormatCommand());
        }

        return edits.Commit();
    }
}
