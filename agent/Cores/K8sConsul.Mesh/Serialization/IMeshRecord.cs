using System.Collections.ObjectModel;

namespace K8sConsul.Mesh.Serialization;

/// <summary>Implemented by generated code: see <see cref="MeshRecordAttribute"/>.</summary>
public interface IMeshRecord
{
    OutputField[] Fields();
}

/// <inheritdoc/>
public interface IMeshRecord<TSelf> : IMeshRecord
    where TSelf : IMeshRecord<TSelf>
{
    static abstract string[] EnterpriseKeys { get; }

    static abstract TSelf Decode(InputRecord input);
}

/// <summary>A field's value with the options of its <see cref="MeshFieldAttribute"/>.</summary>
public readonly record struct OutputField(string Name, object? Value, bool Always, bool AsText, bool KeepEmpty)
{
    /// <inheritdoc cref="SinceAttribute"/>
    public FormatVersion Since { get; init; } = FormatVersion.Initial;

    /// <inheritdoc cref="SinceAttribute.IsInformational"/>
    public bool IsInformational { get; init; }

    /// <summary>The set that <see cref="ValuesAttribute"/> names, if the field has one.</summary>
    public ValueSet? Values { get; init; }

    /// <summary>Whether the stored form of the record contains the field.</summary>
    public bool IsStored => Keeps(MeshTree.Encode(Value, stored: true));

    public static IReadOnlyDictionary<string, object?>? Map<T>(IReadOnlyDictionary<string, T>? map) => map is { Count: 0 }
        ? ReadOnlyDictionary<string, object?>.Empty
        : map?.ToDictionary(static pair => pair.Key, static pair => (object?)pair.Value, StringComparer.Ordinal);

    /// <param name="tree">The encoded <see cref="Value"/>.</param>
    internal bool Keeps(object? tree) => KeepEmpty ? tree is not null : !MeshTree.IsZero(tree);
}
