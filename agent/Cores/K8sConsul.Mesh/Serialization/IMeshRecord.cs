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
    public static IReadOnlyDictionary<string, object?>? Map<T>(IReadOnlyDictionary<string, T>? map) =>
        map?.ToDictionary(static pair => pair.Key, static pair => (object?)pair.Value, StringComparer.Ordinal);
}
