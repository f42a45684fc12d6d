namespace K8sConsul.State;

/// <summary>One way to find the records of a table. Each version of the state has a tree for it.</summary>
/// <param name="slot">Where the tree stands among those of a version.</param>
/// <param name="keyOf">The key of a record; none when the lookup leaves it out.</param>
internal class Lookup<T>(int slot, Func<T, TableKey> keyOf)
    where T : class
{
    public int Slot => slot;

    /// <summary>In place of the one key, for a lookup that has a record at several.</summary>
    public Func<T, IEnumerable<TableKey>>? KeysOf { get; init; }

    /// <summary>
    /// Whether readers of a missing key, and of all keys under a first name, wake only for exactly those keys. It costs each write a hash.
    /// </summary>
    /// <seealso cref="Watching.KeyWatches"/>
    public bool HasExactWatches { get; set; }

    /// <summary>The memory of a value, without the texts that it shares with its command. Null if a table owns the values.</summary>
    public Func<T, long>? BytesOfValue { get; set; }

    public TableKey KeyOf(T record) => keyOf(record);
}

/// <summary>Records of one kind. The table itself is the lookup by the key that makes a record this one and no other.</summary>
/// <param name="name">Its name among the indexes.</param>
internal sealed class Table<T>(string name, int slot, Func<T, TableKey> keyOf) : Lookup<T>(slot, keyOf)
    where T : class
{
    public string Name => name;

    /// <summary>The other ways to find its records. Complete once <see cref="Schema"/> is.</summary>
    public Lookup<T>[] Lookups { get; set; } = [];

    /// <summary>Gives a record that was read from a snapshot the parts that it has in common with others. Null if it has none.</summary>
    public Func<Snapshots.SharedParts, T, T>? Share { get; set; }

    /// <summary>What keeps the tallies in step with this table. Complete once <see cref="Schema"/> is.</summary>
    public Derivation<T>[] Derivations { get; set; } = [];
}

/// <summary>Runs after a record was added (no <paramref name="before"/>), removed (no <paramref name="after"/>) or replaced.</summary>
internal delegate void Derivation<in T>(TableEdits edits, T? before, T? after)
    where T : class;

/// <summary>
/// The distinct values that the records of tables have, each with the number of its occurrences. Its size follows the values, not the
/// records. Snapshots do not hold it, because storing their records builds it again.
/// </summary>
/// <param name="keyOf">Must give different values different keys.</param>
internal sealed class Tally<T>(int slot, Func<T, TableKey> keyOf) : Lookup<Counted<T>>(slot, counted => keyOf(counted.Value))
{
    public TableKey KeyOfValue(T value) => keyOf(value);
}

/// <summary>The only value of a lookup that holds a derived number. The lookup is empty while the number is zero.</summary>
internal sealed record Sum(long Value);

/// <summary>A value, and how often it occurs: at least once.</summary>
public sealed record Counted<T>(T Value, int Count);
