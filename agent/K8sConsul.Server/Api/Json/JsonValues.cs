using System.Text;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.State.Records;
using Header = System.Collections.Generic.KeyValuePair<string, System.Collections.Generic.IReadOnlyList<string>>;

namespace K8sConsul.Api.Json;

/// <summary>The JSON of each kind of field, for generated code. See <see cref="FieldAttribute.Codec"/>.</summary>
internal static class JsonValues
{
    public static void WriteText(GoJsonWriter json, string value) => json.String(value);

    public static string ReadText(GoJsonValue value, JsonPlace at) => JsonDecode.Text(value, at.Field, at.GoType ?? "string");

    public static void WriteBool(GoJsonWriter json, bool value) => json.Bool(value);

    public static bool ReadBool(GoJsonValue value, JsonPlace at) => JsonDecode.Bool(value, at.Field);

    public static void WriteInt(GoJsonWriter json, int value) => json.Number(value);

    public static int ReadInt(GoJsonValue value, JsonPlace at) => JsonDecode.Int(value, at.Field);

    public static void WriteUInt(GoJsonWriter json, ulong value) => json.Number(value);

    public static ulong ReadUInt(GoJsonValue value, JsonPlace at) => JsonDecode.UInt(value, at.Field);

    public static void WriteSize(GoJsonWriter json, long value) => json.Number((ulong)value);

    public static long ReadSize(GoJsonValue value, JsonPlace at) => (long)JsonDecode.UInt(value, at.Field, "uint");

    public static void WriteDuration(GoJsonWriter json, TimeSpan value) => json.String(GoDuration.Format(value));

    public static TimeSpan ReadDuration(GoJsonValue value, JsonPlace at) => JsonDecode.Duration(value, at.Field);

    public static void WriteNanoseconds(GoJsonWriter json, TimeSpan value) => json.Number(value.Ticks * TimeSpan.NanosecondsPerTick);

    public static TimeSpan ReadNanoseconds(GoJsonValue value, JsonPlace at) => ReadDuration(value, at);

    public static void WriteTextList(GoJsonWriter json, IReadOnlyList<string>? texts, JsonForm form) =>
        RecordJson.WriteTags(json, texts ?? [], nullable: texts is null || form.HasFlag(JsonForm.NullForEmptyList));

    public static IReadOnlyList<string> ReadTextList(GoJsonValue value, JsonPlace at) =>
        JsonDecode.Texts(value, at.Field, at.GoType ?? "string");

    public static void WriteTextMap(GoJsonWriter json, StringMap? map, JsonForm form) =>
        RecordJson.WriteMap(json, form.HasFlag(JsonForm.EmptyForNullMap) ? map ?? StringMap.Empty : map);

    public static StringMap? ReadTextMap(GoJsonValue value, JsonPlace at) => JsonDecode.Map(value, at.Field);

    public static void WriteList<T>(GoJsonWriter json, IReadOnlyList<T>? records, JsonForm form, Action<GoJsonWriter, T, JsonForm> write)
    {
        if (records is null)
        {
            json.Null();
            return;
        }

        json.BeginArray();
        for (int i = 0; i < records.Count; i++)
        {
            write(json, records[i], form);
        }

        json.EndArray();
    }

    public static T[] ReadList<T>(GoJsonValue value, JsonPlace at, string goType, Func<GoJsonValue, JsonPlace, T> read) =>
        [.. JsonDecode.List(value, at.Field, at.GoType ?? goType).Select(item => read(item, at with { GoType = null }))];

    public static void WriteHeaders(GoJsonWriter json, IReadOnlyList<Header> headers)
    {
        json.BeginObject();
        foreach ((string name, IReadOnlyList<string> values) in headers)
        {
            json.Name(name);
            RecordJson.WriteTexts(json, values);
        }

        json.EndObject();
    }

    public static IReadOnlyList<Header> ReadHeaders(GoJsonValue value, JsonPlace at) => CheckBody.Header(value, at.Field);

    public static void WriteAddressMap(GoJsonWriter json, IReadOnlyList<TaggedAddress> addresses)
    {
        json.BeginObject();
        foreach (TaggedAddress address in addresses)
        {
            json.Name(address.Name);
            ApiFields.Write(json, address);
        }

        json.EndObject();
    }

    public static TaggedAddress[] ReadAddressMap(GoJsonValue value, JsonPlace at)
    {
        var addresses = new SortedDictionary<string, TaggedAddress>(StringComparer.Ordinal);
        foreach ((string name, GoJsonValue member) in JsonDecode.Members(value, at.Field, "map[string]structs.ServiceAddress"))
        {
            addresses[name] = ApiFields.ReadTaggedAddress(member, at) with { Name = name };
        }

        return [.. addresses.Values];
    }

    public static void WriteOpaque(GoJsonWriter json, string text) =>
        json.Value(text.Length == 0 ? GoJsonValue.Null : GoJsonParser.Parse(Encoding.UTF8.GetBytes(text)));

    public static string ReadOpaque(GoJsonValue value, JsonPlace at)
    {
        _ = JsonDecode.Members(value, at.Field, "map[string]interface {}");
        RequireFloats(value, at.Field);
        return ServiceBody.Compact(value);
    }

    /// <summary>Numbers in free-form JSON must fit a float64, because that is how Go stores and prints them.</summary>
    private static void RequireFloats(GoJsonValue value, string field)
    {
        if (value.Kind == GoJsonKind.Number)
        {
            _ = JsonDecode.Float(value, field);
        }

        foreach (GoJsonValue inner in value.Items.Concat(value.Members.Select(static member => member.Value)))
        {
            RequireFloats(inner, field);
        }
    }
}
