using System.Buffers;
using K8sConsul.Go;
using K8sConsul.MessagePack;
using K8sConsul.State.Records;
using K8sConsul.State.Snapshots;
using K8sConsul.State.Transactions;

namespace K8sConsul.State.Limits;

/// <summary>
/// Checks each record that a <see cref="Rehearsal"/> stores, by writing it as a snapshot would and reading it back. A stored record can
/// differ from the one in the command, because it takes parts from other records.
/// </summary>
internal sealed class RecordCheck(StateTransaction transaction)
{
    /// <summary>
    /// The deepest nesting of a record that release 2.3 can convert. Before a restore, it converts every snapshot that may be from
    /// HashiCorp's Consul, which includes ours until they have a mark of a format version.
    /// </summary>
    private const int ConvertedDepthMax = 64;

    /// <summary>Sizes are compared in these units. A new status is then rarely growth, but many small steps still are.</summary>
    private const int SizeUnitBytes = 256;

    /// <summary>A text takes twice its encoded size.</summary>
    private const int BytesPerEncodedByte = 2;

    private const int QuotedNameLengthMax = 100;

    private readonly ArrayBufferWriter<byte> _buffer = new();
    private string? _unreadable;
    private int _depth;

    /// <inheritdoc cref="RehearsalResult.AmbiguousName"/>
    public string? AmbiguousName { get; private set; }

    /// <summary>By how much the records that existed have grown.</summary>
    public long EnlargementBytes { get; private set; }

    /// <inheritdoc cref="RehearsalResult.Unreadable"/>
    public string? FindUnreadable()
    {
        if (_unreadable is null && _depth > ConvertedDepthMax && !transaction.HasVersionMark)
        {
            return $"a record would nest {_depth} levels in a snapshot, and the limit is {ConvertedDepthMax}";
        }

        return _unreadable;
    }

    public void OnStored<T>(Table<T> table, T? former, T record)
        where T : class
    {
        // These have a few texts and numbers, and no name that is followed by another in a key. One command can store millions of them.
        if (record is KvRecord or TombstoneRecord or KvVersionRecord or KvDeadlineRecord or IndexRecord)
        {
            return;
        }

        AmbiguousName ??= FindAmbiguousName(table, former, record);
        StoredForm after = Inspect(record);

        // What an earlier release has stored beyond the limits can still change, as when the end of a session rewrites a check.
        StoredForm before = former is null ? default : Inspect(former, decodes: after.Problem is not null);
        if (before.Problem is null)
        {
            _unreadable ??= after.Problem;
        }

        if (after.Depth > before.Depth)
        {
            _depth = Math.Max(_depth, after.Depth);
        }

        if (former is not null)
        {
            long units = (after.Bytes / SizeUnitBytes) - (before.Bytes / SizeUnitBytes);
            EnlargementBytes += Math.Max(units, 0) * SizeUnitBytes * BytesPerEncodedByte;
        }
    }

    /// <summary>A NUL separates the names in a key. Records that already have such a name can still be changed.</summary>
    private static string? FindAmbiguousName<T>(Table<T> table, T? former, T record)
        where T : class
    {
        HashSet<string>? names = NamesWithNul(table, record);
        if (names is not null && former is not null)
        {
            names.ExceptWith(NamesWithNul(table, former) ?? []);
        }

        if (names?.FirstOrDefault() is not { } name)
        {
            return null;
        }

        return $"the name {GoText.Quote(name[..Math.Min(name.Length, QuotedNameLengthMax)])} must not contain a NUL character";
    }

    /// <returns>Null if there are none.</returns>
    private static HashSet<string>? NamesWithNul<T>(Table<T> table, T record)
        where T : class
    {
        HashSet<string>? names = null;
        Add(table.KeyOf(record));
        foreach (Lookup<T> lookup in table.Lookups)
        {
            foreach (TableKey key in lookup.KeysOf?.Invoke(record) ?? [lookup.KeyOf(record)])
            {
                Add(key);
            }
        }

        return names;

        void Add(TableKey key)
        {
            foreach (string? name in (ReadOnlySpan<string?>)[key.First, key.Second, key.Third])
            {
                if (name is not null && name.Contains('\0', StringComparison.Ordinal))
                {
                    names ??= new HashSet<string>(StringComparer.OrdinalIgnoreCase);
                    names.Add(name);
                }
            }
        }
    }

    /// <param name="decodes">False if only the size and the depth matter.</param>
    private StoredForm Inspect(object record, bool decodes = true)
    {
        int depth = 0;
        try
        {
            SnapshotForm form = Write(record);

            // One record can have several in a snapshot. Each follows a byte that says what it is.
            for (ReadOnlySpan<byte> rest = _buffer.WrittenSpan; !rest.IsEmpty;)
            {
                var reader = new MsgPackReader(rest[1..]) { HasNarrowBounds = true };
                MsgPackReader walker = reader;
                depth = Math.Max(depth, DepthOf(ref walker));
                if (walker.Position > SnapshotReader.RecordBytesMax)
                {
                    throw new MsgPackFormatException($"a record of a snapshot would exceed {SnapshotReader.RecordBytesMax} bytes");
                }

                if (decodes)
                {
                    form.Decode(ref reader);
                }

                rest = walker.Remaining;
            }

            return new StoredForm(_buffer.WrittenCount, depth, Problem: null);
        }
        catch (MsgPackFormatException failure)
        {
            return new StoredForm(_buffer.WrittenCount, depth, failure.Message);
        }
    }

    /// <summary>Replaces the content of the buffer by the record's snapshot form.</summary>
    private SnapshotForm Write(object record)
    {
        _buffer.ResetWrittenCount();
        foreach (SnapshotForm form in Schema.SnapshotForms)
        {
            if (form.TryWrite(_buffer, transaction, record))
            {
                transaction.Meter.Step(_buffer.WrittenCount / ApplyMeter.BytesPerStep);
                return form;
            }
        }

        throw new StateInvariantException($"no snapshot form writes a {record.GetType().Name}");
    }

    /// <summary>Counts the levels of a value, including the innermost one. The encoders' own limits bound the recursion.</summary>
    private static int DepthOf(ref MsgPackReader reader)
    {
        int children;
        switch (reader.PeekKind())
        {
            case MsgPackKind.Map:
                children = 2 * reader.ReadMapHeader();
                break;
            case MsgPackKind.List:
                children = reader.ReadListHeader();
                break;
            default:
                reader.Skip();
                return 1;
        }

        int deepest = 0;
        for (int i = 0; i < children; i++)
        {
            deepest = Math.Max(deepest, DepthOf(ref reader));
        }

        return 1 + deepest;
    }

    /// <summary>A record in a snapshot.</summary>
    /// <param name="Problem">Why release 2.3 cannot read it, or null.</param>
    private readonly record struct StoredForm(int Bytes, int Depth, string? Problem);
}
