namespace K8sConsul.Mesh;

/// <summary>Generates <see cref="Serialization.IMeshRecord{TSelf}"/>. Each settable public property is a field.</summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class MeshRecordAttribute : Attribute
{
    /// <summary>Keys of Consul Enterprise, separated by spaces. Clients may send them empty.</summary>
    public string Enterprise { get; set; } = string.Empty;
}

/// <param name="name">Consul's name for the field, if it differs from the property's.</param>
[AttributeUsage(AttributeTargets.Property)]
public sealed class MeshFieldAttribute(string? name = null) : Attribute
{
    public string? Name => name;

    /// <summary>Another name that is accepted in input.</summary>
    public string? Alias { get; set; }

    /// <summary>JSON has the field even when it is empty. An empty list or map is then null, as in Go.</summary>
    public bool Always { get; set; }

    /// <summary>An empty value is written as it is; only null is omitted. Implied for a nullable property.</summary>
    public bool KeepEmpty { get; set; }

    /// <summary>JSON has the duration as text such as <c>5s</c>, not in nanoseconds.</summary>
    public bool AsText { get; set; }
}
