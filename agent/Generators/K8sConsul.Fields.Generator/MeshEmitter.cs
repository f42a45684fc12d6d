using Microsoft.CodeAnalysis;

namespace K8sConsul.Fields.Generator;

/// <summary>Implements <c>IMeshRecord</c> for a type with <c>[MeshRecord]</c>: it lists its fields and decodes them from a tree.</summary>
internal static class MeshEmitter
{
    public static string Emit(INamedTypeSymbol type)
    {
        IPropertySymbol[] fields = [.. Fields(type)];
        string enterprise = string.Join(", ", type.Attribute("MeshRecord").Names("Enterprise").Select(Syntax.Literal));
        return $$"""
            using K8sConsul.Mesh;
            using K8sConsul.Mesh.Serialization;

            namespace {{type.ContainingNamespace}};

            partial record {{type.Name}} : IMeshRecord<{{type.Name}}>
            {
                static string[] IMeshRecord<{{type.Name}}>.EnterpriseKeys => [{{enterprise}}];

                static {{type.Name}} IMeshRecord<{{type.Name}}>.Decode(InputRecord input) => new()
                {
                    {{fields.Lines(2, static field => $"{field.Name} = {Decode(field)},")}}
                };

                OutputField[] IMeshRecord.Fields() =>
                [
                    {{fields.Lines(2, static field => OutputField(field) + ",")}}
                ];
            }

            {{VersionEmitter.Part(type)}}
            """;
    }

    /// <summary>The expression for the field's value with its options.</summary>
    public static string OutputField(IPropertySymbol field)
    {
        string since = VersionEmitter.Since(field) ?? "FormatVersion.Initial";
        string isInformational = Syntax.Literal(field.Attribute("Since").Option("IsInformational", absent: false));
        return $"new OutputField({Key(field)}, {Value(field)}, {Options(field)}) "
            + $"{{ Since = {since}, IsInformational = {isInformational}, Values = {VersionEmitter.Values(field) ?? "null"} }}";
    }

    /// <summary>Consul's order: an inherited name comes first, other inherited fields last.</summary>
    private static IEnumerable<IPropertySymbol> Fields(INamedTypeSymbol type)
    {
        ILookup<bool, IPropertySymbol> inherited = type.BaseType!.SettableProperties().ToLookup(static field => field.Name == "Name");
        return inherited[true].Concat(type.SettableProperties()).Concat(inherited[false]);
    }

    private static string Key(IPropertySymbol field) => Syntax.Literal(field.Attribute("MeshField").Argument() ?? field.Name);

    private static string Value(IPropertySymbol field) =>
        field.Type.Name == "IReadOnlyDictionary" ? $"OutputField.Map({field.Name})" : field.Name;

    private static string Options(IPropertySymbol field)
    {
        AttributeData? attribute = field.Attribute("MeshField");
        return $"Always: {Syntax.Literal(attribute.Option("Always", absent: false))}, "
            + $"AsText: {Syntax.Literal(attribute.Option("AsText", absent: false))}, "
            + $"KeepEmpty: {Syntax.Literal(attribute.Option("KeepEmpty", absent: IsNullable(field)))}";
    }

    private static bool IsNullable(IPropertySymbol field) => field.NullableAnnotation == NullableAnnotation.Annotated;

    private static string Decode(IPropertySymbol field)
    {
        string alias = field.Attribute("MeshField").Option<string?>("Alias", null) is { } name ? ", " + Syntax.Literal(name) : "";
        return $"input.Field({Key(field)}{alias}){(IsNullable(field) ? ".Optional?" : "")}.{Decode(field.Type)}";
    }

    private static string Decode(ITypeSymbol type) => type switch
    {
        INamedTypeSymbol { Name: "Nullable" } nullable => Decode(nullable.TypeArguments[0]),
        INamedTypeSymbol { Name: "IReadOnlyList" } list => $"AsList(static item => item.{Decode(list.TypeArguments[0])})",
        INamedTypeSymbol { Name: "IReadOnlyDictionary" } map => $"AsMap(static item => item.{Decode(map.TypeArguments[1])})",
        _ when type.Attribute("MeshRecord") is not null => $"AsRecord<global::{type.ContainingNamespace}.{type.Name}>()",
        _ => $"As{type.Name}()",
    };
}
