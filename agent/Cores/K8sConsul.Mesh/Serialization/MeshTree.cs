using System.Collections;
using System.Collections.ObjectModel;
using K8sConsul.Go;
using K8sConsul.Mesh.Serialization;

namespace K8sConsul.Mesh;

/// <summary>
/// Converts records to and from trees, the common form of JSON, HCL and MessagePack. A tree is null, a string, bool, long, ulong, double or
/// byte array, an <see cref="IReadOnlyList{T}"/> of trees, or an <see cref="IReadOnlyDictionary{TKey, TValue}"/> from strings to trees.
/// </summary>
public static class MeshTree
{
    /// <param name="strict">Refuse unknown keys. For users' input; data from another version may have more fields.</param>
    /// <exception cref="MeshFormatException">The tree is no such record.</exception>
    public static T Decode<T>(object? tree, bool strict = false)
        where T : IMeshRecord<T> => Decode(tree, strict, static value => value.AsRecord<T>());

    /// <inheritdoc cref="Decode{T}(object?, bool)"/>
    public static ConfigEntry DecodeEntry(object? tree, bool strict = true) => DecodeEntry(tree, strict, kind: null);

    /// <summary>The tree of Consul's JSON for a record, or for a list or map that contains records.</summary>
    public static object? Encode(object? value) => Encode(value, stored: false);

    private static T Decode<T>(object? tree, bool strict, Func<InputValue, T> decode)
    {
        var errors = new DecodeErrors(strict);
        T result = decode(new InputValue(tree, string.Empty, errors));
        errors.ThrowIfAny();
        return result;
    }

    /// <param name="kind">Given for stored entries, which do not all have the field.</param>
    internal static ConfigEntry DecodeEntry(object? tree, bool strict, string? kind) => Decode(tree, strict, value =>
    {
        InputRecord input = value.Record();
        object? given = input.Field("Kind").AsObject();

        // Consul returns a hash, and clients send back what they read.
        _ = input.Field("Hash");
        return (kind ?? given) switch
        {
            null => throw new MeshFormatException("Payload does not contain a kind/Kind key at the top level"),
            string name when strict && !ConfigEntryKinds.IsKnown(name) => throw new MeshFormatException(ConfigEntryKinds.Invalid(name)),
            string name => ConfigEntryKinds.Of(name).Decode(input),
            _ => throw new MeshFormatException("Kind value in payload is not a string"),
        };
    });

    internal static object? Encode(object? value, bool stored) => value switch
    {
        null or string or bool or long or ulong or double => value,
        int number => (long)number,
        TimeSpan duration => GoDuration.FromTimeSpan(duration).Nanoseconds,
        DateTimeOffset time => stored ? GoTimestamp.Encode(time) : GoTimestamp.Format(time),
        IMeshRecord record => EncodeRecord(record, stored),
        IReadOnlyDictionary<string, object?> map => EncodeMap(map, stored),
        byte[] when stored => value,
        byte[] bytes => GoTimestamp.TryDecode(bytes, out DateTimeOffset time) ? GoTimestamp.Format(time) : Convert.ToBase64String(bytes),
        IList items => EncodeList(items, stored),
        IEnumerable items => EncodeList(items.Cast<object?>().ToArray(), stored),
        _ => throw new ArgumentException($"{value.GetType()} is neither a mesh record nor a tree", nameof(value)),
    };

    internal static bool IsZero(object? tree) => tree is null or "" or false or 0L or 0UL or 0d or ICollection { Count: 0 };

    /// <summary>Most maps and lists of a record are empty, and those allocate nothing.</summary>
    private static IReadOnlyDictionary<string, object?> EncodeMap(IReadOnlyDictionary<string, object?> map, bool stored)
    {
        if (map.Count == 0)
        {
            return ReadOnlyDictionary<string, object?>.Empty;
        }

        var members = new OrderedDictionary<string, object?>(map.Count, StringComparer.Ordinal);
        foreach ((string key, object? value) in map.OrderBy(static pair => pair.Key, StringComparer.Ordinal))
        {
            members.Add(key, Encode(value, stored));
        }

        return members;
    }

    private static object?[] EncodeList(IList items, bool stored)
    {
        object?[] trees = items.Count == 0 ? [] : new object?[items.Count];
        for (int i = 0; i < trees.Length; i++)
        {
            trees[i] = Encode(items[i], stored);
        }

        return trees;
    }

    private static OrderedDictionary<string, object?> EncodeRecord(IMeshRecord record, bool stored)
    {
        OutputField[] fields = record.Fields();
        var members = new OrderedDictionary<string, object?>(fields.Length, StringComparer.Ordinal);
        if (record is ConfigEntry entry)
        {
            members["Kind"] = entry.Kind;
        }

        foreach (OutputField field in fields)
        {
            object? tree = Encode(field.Value, stored);
            if (field.Keeps(tree))
            {
                members[field.Name] = field is { AsText: true, Value: TimeSpan duration } && !stored ? GoDuration.Format(duration) : tree;
            }
            else if (field.Always && !stored)
            {
                members[field.Name] = tree is ICollection && field.Value is not IMeshRecord ? null : tree;
            }
        }

        // Consul's mesh entry has no name, and its strict decoders refuse one.
        if (record is MeshEntry)
        {
            members.Remove(nameof(MeshEntry.Name));
        }

        return members;
    }
}
