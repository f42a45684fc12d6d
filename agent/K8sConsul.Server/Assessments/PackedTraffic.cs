using System.Text;
using K8sConsul.Outcomes;

namespace K8sConsul.Server.Assessments;

/// <summary>The traffic rows of one node, as bytes. Rows are most of what the leader keeps, and objects take five times the room.</summary>
internal readonly struct PackedTraffic
{
    private readonly byte[] _bytes;

    private PackedTraffic(byte[] bytes) => _bytes = bytes;

    /// <param name="bytesMax">Rows that do not fit are left out.</param>
    public static PackedTraffic Of(IEnumerable<PartReport> proxies, long bytesMax)
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        foreach (PartReport proxy in proxies)
        {
            foreach (TrafficRow row in proxy.Traffic)
            {
                long start = stream.Length;
                Write(writer, ReportRules.IsGateway(proxy.Kind), row);
                if (stream.Length > bytesMax)
                {
                    stream.SetLength(start);
                }
            }
        }

        return new PackedTraffic(stream.ToArray());
    }

    /// <summary>False if no row has this name. It is much cheaper than <see cref="Rows"/>.</summary>
    public bool MayMention(string name) => _bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(name)) >= 0;

    public IEnumerable<(bool IsOfGateway, TrafficRow Row)> Rows()
    {
        using var reader = new BinaryReader(new MemoryStream(_bytes));
        while (reader.BaseStream.Position < _bytes.Length)
        {
            yield return (reader.ReadBoolean(), ReadRow(reader));
        }
    }

    private static void Write(BinaryWriter writer, bool isOfGateway, TrafficRow row)
    {
        TrafficKey key = row.Key;
        writer.Write(isOfGateway);
        writer.Write(key.Inbound);
        foreach (string name in (ReadOnlySpan<string>)[key.Source, key.Destination, key.Route, key.Target, key.Subset])
        {
            writer.Write(name);
        }

        foreach (long count in (ReadOnlySpan<long>)[row.Succeeded, row.ApplicationErrors, row.Denied, row.Failed, row.Limited])
        {
            writer.Write7BitEncodedInt64(count);
        }

        writer.Write7BitEncodedInt(row.Seconds);
        writer.Write7BitEncodedInt(row.Latency.Length);
        foreach (long count in row.Latency)
        {
            writer.Write7BitEncodedInt64(count);
        }
    }

    private static TrafficRow ReadRow(BinaryReader reader)
    {
        var key = new TrafficKey(
            Inbound: reader.ReadBoolean(),
            Source: reader.ReadString(),
            Destination: reader.ReadString(),
            Route: reader.ReadString(),
            Target: reader.ReadString(),
            Subset: reader.ReadString());
        var row = new TrafficRow(
            key,
            Succeeded: reader.Read7BitEncodedInt64(),
            ApplicationErrors: reader.Read7BitEncodedInt64(),
            Denied: reader.Read7BitEncodedInt64(),
            Failed: reader.Read7BitEncodedInt64())
        {
            Limited = reader.Read7BitEncodedInt64(),
            Seconds = reader.Read7BitEncodedInt(),
            Latency = new long[reader.Read7BitEncodedInt()],
        };
        for (int index = 0; index < row.Latency.Length; index++)
        {
            row.Latency[index] = reader.Read7BitEncodedInt64();
        }

        return row;
    }
}
