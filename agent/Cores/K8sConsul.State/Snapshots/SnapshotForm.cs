using System.Buffers;
using K8sConsul.MessagePack;
using K8sConsul.State.Codec;
using K8sConsul.State.Commands;

namespace K8sConsul.State.Snapshots;

/// <summary>How a snapshot has the records of a table.</summary>
/// <param name="type">Stands before each of them.</param>
internal abstract class SnapshotForm(CommandType type)
{
    public CommandType Type => type;

    /// <summary>What people call these records. The forms of one table have the same name.</summary>
    public abstract string Name { get; }

    /// <summary>Writes one record per step.</summary>
    /// <returns>After each, how much stands in the buffer.</returns>
    public abstract IEnumerable<int> Write(ArrayBufferWriter<byte> buffer, Tables tables);

    /// <summary>Writes one stored record as <see cref="Write"/> would, unless it belongs to another form.</summary>
    /// <remarks>The bytes are only measured and decoded, so a hash in them may be blank.</remarks>
    public abstract bool TryWrite(ArrayBufferWriter<byte> buffer, TableEdits tables, object record);

    /// <summary>Reads one record of a snapshot without storing it.</summary>
    public abstract void Decode(ref MsgPackReader reader);

    /// <param name="lastIndex">Of the whole snapshot.</param>
    public abstract void Read(ref MsgPackReader reader, TableEdits tables, ulong lastIndex);

    protected MsgPackWriter Begin(ArrayBufferWriter<byte> buffer)
    {
        buffer.GetSpan(1)[0] = (byte)type;
        buffer.Advance(1);
        return new MsgPackWriter(buffer);
    }
}

internal delegate void RecordWriter<in T>(MsgPackWriter writer, T record);

internal delegate T RecordReader<out T>(ref MsgPackReader reader);

/// <summary>Each record by itself.</summary>
/// <param name="inList">Whether it stands in a list, in which there may be more.</param>
internal sealed class RecordForm<T>(Table<T> table, CommandType type, RecordWriter<T> write, RecordReader<T> read, bool inList) : SnapshotForm(type)
    where T : class
{
    public override string Name => table.Name;

    public override IEnumerable<int> Write(ArrayBufferWriter<byte> buffer, Tables tables)
    {
        foreach (T record in tables.All(table))
        {
            WriteRecord(buffer, record);
            yield return buffer.WrittenCount;
        }
    }

    public override bool TryWrite(ArrayBufferWriter<byte> buffer, TableEdits tables, object record)
    {
        if (record is not T own)
        {
            return false;
        }

        WriteRecord(buffer, own);
        return true;
    }

    public override void Decode(ref MsgPackReader reader)
    {
        for (int left = inList ? reader.ReadBoundedList() : 1; left > 0; left--)
        {
            read(ref reader);
        }
    }

    public override void Read(ref MsgPackReader reader, TableEdits tables, ulong lastIndex)
    {
        for (int left = inList ? reader.ReadBoundedList() : 1; left > 0; left--)
        {
            T record = read(ref reader);
            tables.Set(table, table.Share?.Invoke(tables.SharedParts, record) ?? record);
        }
    }

    public T Read(ref MsgPackReader reader) => read(ref reader);

    public void Write(MsgPackWriter writer, T record) => write(writer, record);

    private void WriteRecord(ArrayBufferWriter<byte> buffer, T record)
    {
        MsgPackWriter writer = Begin(buffer);
        if (inList)
        {
            writer.WriteListHeader(1);
        }

        write(writer, record);
    }
}
