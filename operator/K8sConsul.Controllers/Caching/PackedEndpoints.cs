using System.Collections;
using k8s.Models;

namespace K8sConsul.Controllers.Caching;

/// <summary>The endpoints of a slice in one array of bytes, because a cluster has one for each pod. Each read decodes them again.</summary>
/// <remarks>It is read-only. It keeps the addresses, the conditions, the node, the zone, and what identifies the target.</remarks>
internal sealed class PackedEndpoints : IList<V1Endpoint>
{
    private const byte Unset = 2;

    private readonly byte[] _bytes;

    public PackedEndpoints(IList<V1Endpoint> endpoints)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        foreach (V1Endpoint endpoint in endpoints)
        {
            Write(writer, endpoint);
        }

        _bytes = bytes.ToArray();
        Count = endpoints.Count;
    }

    public int Count { get; }

    public bool IsReadOnly => true;

    public V1Endpoint this[int index]
    {
        get => Decode().ElementAt(index);
        set => throw ReadOnly();
    }

    public IEnumerator<V1Endpoint> GetEnumerator() => Decode().GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public void CopyTo(V1Endpoint[] array, int arrayIndex) => Decode().ToList().CopyTo(array, arrayIndex);

    public bool Contains(V1Endpoint item) => IndexOf(item) >= 0;

    public int IndexOf(V1Endpoint item) => Decode().ToList().IndexOf(item);

    public void Add(V1Endpoint item) => throw ReadOnly();

    public void Insert(int index, V1Endpoint item) => throw ReadOnly();

    public bool Remove(V1Endpoint item) => throw ReadOnly();

    public void RemoveAt(int index) => throw ReadOnly();

    public void Clear() => throw ReadOnly();

    private static NotSupportedException ReadOnly() => new("the endpoints of a cached slice cannot be changed");

    private static void Write(BinaryWriter writer, V1Endpoint endpoint)
    {
        writer.Write7BitEncodedInt(endpoint.Addresses?.Count ?? 0);
        foreach (string address in endpoint.Addresses ?? [])
        {
            writer.Write(address);
        }

        WriteFlag(writer, endpoint.Conditions?.Ready);
        WriteFlag(writer, endpoint.Conditions?.Serving);
        WriteFlag(writer, endpoint.Conditions?.Terminating);
        WriteText(writer, endpoint.NodeName);
        WriteText(writer, endpoint.Zone);
        writer.Write(endpoint.TargetRef is not null);
        if (endpoint.TargetRef is { } target)
        {
            WriteText(writer, target.Kind);
            WriteText(writer, target.NamespaceProperty);
            WriteText(writer, target.Name);
            WriteText(writer, target.Uid);
        }
    }

    private static V1Endpoint Read(BinaryReader reader)
    {
        string[] addresses = new string[reader.Read7BitEncodedInt()];
        for (int index = 0; index < addresses.Length; index++)
        {
            addresses[index] = reader.ReadString();
        }

        return new V1Endpoint
        {
            Addresses = addresses,
            Conditions = new V1EndpointConditions { Ready = ReadFlag(reader), Serving = ReadFlag(reader), Terminating = ReadFlag(reader) },
            NodeName = ReadText(reader),
            Zone = ReadText(reader),
            TargetRef = reader.ReadBoolean() ? ReadTarget(reader) : null,
        };
    }

    private static V1ObjectReference ReadTarget(BinaryReader reader) =>
        new() { Kind = ReadText(reader), NamespaceProperty = ReadText(reader), Name = ReadText(reader), Uid = ReadText(reader) };

    private static void WriteFlag(BinaryWriter writer, bool? flag) => writer.Write(flag is { } value ? Convert.ToByte(value) : Unset);

    private static bool? ReadFlag(BinaryReader reader) => reader.ReadByte() is not Unset and var value ? value != 0 : null;

    private static void WriteText(BinaryWriter writer, string? text)
    {
        writer.Write(text is not null);
        if (text is not null)
        {
            writer.Write(text);
        }
    }

    private static string? ReadText(BinaryReader reader) => reader.ReadBoolean() ? reader.ReadString() : null;

    private IEnumerable<V1Endpoint> Decode()
    {
        using var reader = new BinaryReader(new MemoryStream(_bytes, writable: false));
        for (int index = 0; index < Count; index++)
        {
            yield return Read(reader);
        }
    }
}
