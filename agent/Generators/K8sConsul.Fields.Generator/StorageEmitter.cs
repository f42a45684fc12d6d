using Microsoft.CodeAnalysis;

namespace K8sConsul.Fields.Generator;

/// <summary>Emits a record's own members: MessagePack, comparison and format versions.</summary>
internal static class StorageEmitter
{
    public static string Emit(RecordModel record)
    {
        // Consul's encoder writes the fields of a struct ordered by name.
        FieldModel[] stored = [.. record.Fields.Where(f => f.IsStored).OrderBy(f => f.Name, StringComparer.Ordinal)];
        FieldModel[] written = [.. stored.Where(f => !f.InputOnly)];
        FieldModel[] versioned = [.. stored.Where(f => f.Since is not null || (f.Record ?? f.Element) is not null)];
        string count = written.Count(f => f.Since is null)
            + string.Concat(written.Where(f => f.Since is not null).Select(f => $" + ({f.IsSet} ? 1 : 0)"));
        string type = record.Name;
        return $$"""
            using K8sConsul.Mesh;
            using K8sConsul.MessagePack;
            using K8sConsul.State.Codec;
            using K8sConsul.State.Records;

            namespace {{record.Symbol.ContainingNamespace}};

            partial record {{(record.Symbol.IsValueType ? "struct" : "class")}} {{type}} : IWireRecord<{{type}}>
            {
                public static {{type}} Empty { get; } = {{Empty(record)}};

                public static bool Same({{type}}? left, {{type}}? right) => (left ?? Empty).IsSame(right ?? Empty);

                public bool IsSame({{type}} other) => true
                    {{record.Fields.Where(f => !f.IsRaftIndex).Lines(2, f => "&& " + Same(f))}};

                public {{type}} ForVersion(FormatVersion version) => this with
                {
                    {{versioned.Lines(2, f => $"{f.Property} = {ForVersion(f)},")}}
                };

                public static void Write(MsgPackWriter writer, {{type}} value)
                {
                    writer.WriteMapHeader({{count}});
                    {{written.Lines(2, WriteWithName)}}
                }

                public static {{type}} Read(ref MsgPackReader reader)
                {
                    {{stored.Lines(2, f => $"var _{f.Property} = Empty.{f.Property};")}}
                    for (int left = reader.ReadMapHeader(); left > 0; left--)
                    {
                        ReadOnlySpan<byte> name = reader.ReadTextBytes();
                        {{stored.Lines(3, f => $"if (name.SequenceEqual(\"{f.Name}\"u8)) {{ _{f.Property} = {Read(f)}; continue; }}")}}
                        reader.Skip();
                    }

                    return Empty with
                    {
                        {{stored.Lines(3, f => $"{f.Property} = _{f.Property},")}}
                    };
                }
            }

            {{VersionEmitter.Part(record.Symbol)}}
            """;
    }

    private static string Empty(RecordModel record)
    {
        IMethodSymbol constructor = record.Symbol.InstanceConstructors.First(c => c.DeclaredAccessibility == Accessibility.Public);
        return $"new({string.Join(", ", constructor.Parameters.Select(p => Zero(p.Type)))}) "
            + $"{{ {string.Join(", ", record.Fields.Where(f => f.IsRequired).Select(f => $"{f.Property} = {Zero(f.Type)}"))} }}";

        static string Zero(ITypeSymbol type) => type.SpecialType == SpecialType.System_String ? "\"\"" : "default";
    }

    private static string Same(FieldModel field)
    {
        string both = $"this.{field.Property}, other.{field.Property}";
        return field.Record is { } record ? $"{record.FullName}.Same({both})"
            : field.Element is not null ? $"RecordList.Same({both})"
            : field.IgnoreCase ? $"string.Equals({both}, StringComparison.OrdinalIgnoreCase)"
            : field.Type.IsValueType ? $"this.{field.Property} == other.{field.Property}"
            : $"StoredValue.Same({both})";
    }

    private static string ForVersion(FieldModel field) =>
        (field.Since is not null ? $"version < {field.Since} ? Empty.{field.Property} : " : "")
        + $"this.{field.Property}"
        + ((field.Record ?? field.Element) is null ? "" : field.IsNullable ? "?.ForVersion(version)" : ".ForVersion(version)");

    private static string WriteWithName(FieldModel field) =>
        (field.Since is null ? "" : $"if ({field.IsSet}) ") + $"{{ writer.WriteRaw(\"{field.Name}\"u8); {Write(field)} }}";

    private static string Write(FieldModel field)
    {
        string write = $"{Method(field, "Write")}(writer, {field.Value}!);";
        return field.StoreEmptyAsNil ? $"if ({field.IsSet}) {write} else writer.WriteNil();"
            : field.IsNullable ? $"if ({field.Value} is not null) {write} else writer.WriteNil();"
            : write;
    }

    private static string Read(FieldModel field)
    {
        string read = $"{Method(field, "Read")}(ref reader)";
        return $"reader.TryReadNil() ? Empty.{field.Property} : " + (field.StoreEmptyAsNil ? $"StoredValue.NullIfEmpty({read})" : read);
    }

    private static string Method(FieldModel field, string verb) =>
        field.Record is { } record ? $"{record.FullName}.{verb}"
        : field.Element is { } element ? $"RecordList.{verb}<{element.FullName}>"
        : $"StoredValue.{verb}{field.Codec}";
}
