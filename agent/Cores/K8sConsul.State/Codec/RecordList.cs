using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.State.Records;

namespace K8sConsul.State.Codec;

/// <summary>The operations of <see cref="IWireRecord{T}"/> on lists, for generated code.</summary>
internal static class RecordList
{
    public static void Write<T>(MsgPackWriter writer, IReadOnlyList<T> records)
        where T : IWireRecord<T>
    {
        writer.WriteListHeader(records.Count);
        for (int i = 0; i < records.Count; i++)
        {
            T.Write(writer, records[i]);
        }
    }

    public static T[] Read<T>(ref MsgPackReader reader)
        where T : IWireRecord<T>
    {
        var records = new T[reader.ReadBoundedList()];
        for (int i = 0; i < records.Length; i++)
        {
            records[i] = reader.TryReadNil() ? throw new MsgPackFormatException("a list of records holds nil") : T.Read(ref reader);
        }

        return records;
    }

    public static bool Same<T>(IReadOnlyList<T>? left, IReadOnlyList<T>? right)
        where T : IWireRecord<T>
    {
        left ??= [];
        right ??= [];
        return left.Count == right.Count && (left.Count == 0 || left.Zip(right).All(static pair => pair.First.IsSame(pair.Second)));
    }

    public static IReadOnlyList<T> ForVersion<T>(this IReadOnlyList<T> records, FormatVersion version)
        where T : IWireRecord<T> => [.. records.Select(record => record.ForVersion(version))];
}
