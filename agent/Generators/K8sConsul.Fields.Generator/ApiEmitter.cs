using Microsoft.CodeAnalysis;
using static K8sConsul.Fields.Generator.Syntax;

namespace K8sConsul.Fields.Generator;

/// <summary>Emits the JSON and filter code of the records that <c>[ApiRecords]</c> names, and of all records inside them.</summary>
internal static class ApiEmitter
{
    public static string Emit(INamedTypeSymbol target)
    {
        var records = new SortedDictionary<string, RecordModel>(StringComparer.Ordinal);
        foreach (TypedConstant root in target.Attribute("ApiRecords")!.ConstructorArguments[0].Values)
        {
            Collect(RecordModel.Of(root.Value as ITypeSymbol) ?? throw new NotSupportedException($"{root.Value} needs [WireRecord]"), records);
        }

        IEnumerable<IMethodSymbol> layouts = target.GetMembers().OfType<IMethodSymbol>().Where(m => m.Attribute("JsonLayout") is not null);
        return $$"""
            using K8sConsul.Contracts.GoJson;
            using K8sConsul.Filter;

            namespace {{target.ContainingNamespace}};

            partial class {{target.Name}}
            {
            {{records.Values.Lines(0, Record)}}
            {{layouts.Lines(0, Layout)}}
            }
            """;
    }

    private static void Collect(RecordModel record, SortedDictionary<string, RecordModel> records)
    {
        records[record.FullName] = record;
        foreach (RecordModel inner in record.Fields.Select(f => f.Record ?? f.Element).OfType<RecordModel>())
        {
            if (!records.ContainsKey(inner.FullName))
            {
                Collect(inner, records);
            }
        }
    }

    private static string Record(RecordModel record)
    {
        FieldModel[] fields = [.. record.Fields.Where(f => f.InJson)];
        string type = record.FullName;
        return $$"""
                public static void Write(GoJsonWriter json, {{type}} value, JsonForm form = JsonForm.None)
                {
                    json.BeginObject();
                    {{fields.Where(f => !f.InputOnly).Lines(2, f => Write(f, prefix: ""))}}
                    json.EndObject();
                }

                public static {{type}} Read{{record.Name}}(GoJsonValue body, JsonPlace at)
                {
                    at = at.Enter({{Literal(record.GoType)}}, {{Literal(record.HasGoDecoder)}});
                    var value = {{type}}.Empty;
                    foreach ((string name, GoJsonValue member) in JsonDecode.Members(body, at.Field, at.GoType!))
                    {
                        value = at.Key(name) switch
                        {
                            {{fields.Lines(4, f => $"\"{f.Name.ToLowerInvariant()}\" => value with {{ {f.Property} = {Read(type, f)} }},")}}
                            {{record.Ignores.Lines(4, name => $"\"{name.ToLowerInvariant()}\" => value,")}}
                            _ => {{(record.IgnoresUnknown ? "value" : "JsonDecode.Unknown(name, value, at.IsStrict)")}},
                        };
                    }

                    return value;
                }

                public static FilterSchema<T> With{{record.Name}}<T>(
                    this FilterSchema<T> schema, Func<T, {{type}}> of, Func<string, string> name) => schema
                    {{fields.Where(f => f.InFilter).Select(Selector).OfType<string>().Lines(2, selector => selector)}};

            """;
    }

    private static string Layout(IMethodSymbol method)
    {
        AttributeData layout = method.Attribute("JsonLayout")!;
        RecordModel record = RecordModel.Of(method.Parameters[1].Type) ?? throw new NotSupportedException($"{method} needs a [WireRecord]");
        FieldModel[] fields = [.. record.Fields.Where(f => f is { InJson: true, InputOnly: false, IsRaftIndex: false })];
        IEnumerable<FieldModel> shown = Named("First").Union(fields).Except(Named("Except"));
        return $$"""
                public static partial void {{method.Name}}(GoJsonWriter json, {{record.FullName}} value, JsonForm form)
                {
                    {{shown.Lines(2, f => Write(f, layout.Option("Prefix", "")))}}
                }

            """;

        IEnumerable<FieldModel> Named(string option) => layout.Names(option)
            .Select(name => Array.Find(fields, f => f.Name == name) ?? throw new NotSupportedException($"{method}: no field {name}"));
    }

    private static string Write(FieldModel field, string prefix)
    {
        string condition = field.OmitEmpty ? $"if ({field.IsSet}) "
            : field.OmitEmptyAtAgent ? $"if ((form & JsonForm.Agent) == 0 || {field.IsSet}) "
            : field.Since is not null ? $"if ((form & JsonForm.ForOlderReaders) == 0 || {field.IsSet}) "
            : "";
        string write = field.Record is { } record ? $"Write(json, {field.Value}{OrEmpty(field, record)}, form)"
            : field.Element is not null ? $"JsonValues.WriteList(json, {field.Value}, form, Write)"
            : field.Codec is "TextList" or "TextMap" ? $"JsonValues.Write{field.Codec}(json, {field.Value}, form)"
            : $"JsonValues.Write{field.Codec}(json, {field.Value})";
        return $"{condition}{{ json.Name(\"{prefix}{field.Name}\"u8); {write}; }}";
    }

    private static string Read(string type, FieldModel field)
    {
        string at = $"at.Member(\"{field.Name}\"{(field.GoType is { } goType ? ", " + Literal(goType) : "")})";
        string read = field.Record is { } record ? $"Read{record.Name}(member, {at})"
            : field.Element is { } item ? $"JsonValues.ReadList(member, {at}, {Literal("[]" + item.GoType)}, Read{item.Name})"
            : $"JsonValues.Read{field.Codec}(member, {at})";
        return $"member.IsNull ? {type}.Empty.{field.Property} : {read}";
    }

    /// <summary>Null for the types that Consul's filters cannot select, such as indexes, durations and opaque JSON.</summary>
    private static string? Selector(FieldModel field)
    {
        string name = $"name(\"{field.Name}\")";
        string read = $"row => of(row).{field.Property}";
        return field.Record is { } record ? $".With{record.Name}({read}{OrEmpty(field, record)}, inner => {name} + \".\" + inner)"
            : field.Element is { } item ? $".Objects({name}, {read}, new FilterSchema<{item.FullName}>().With{item.Name}(r => r, n => n))"
            : field.Codec is "Text" or "Bool" or "Int" or "TextList" or "TextMap" or "AddressMap" ? $".{field.Codec}({name}, {read})"
            : null;
    }

    private static string OrEmpty(FieldModel field, RecordModel record) => field.IsNullable ? $" ?? {record.FullName}.Empty" : "";
}
