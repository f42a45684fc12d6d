using System.Text;
using System.Text.Json;
using K8sConsul.Go;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>Gives the API's JSON the form of a snapshot's records, so that the same code compares both.</summary>
internal static class JsonFields
{
    /// <returns>An empty map for anything but an object.</returns>
    public static Fields Of(JsonElement json)
    {
        var fields = new Fields();
        if (json.ValueKind == JsonValueKind.Object)
        {
            foreach (JsonProperty property in json.EnumerateObject())
            {
                fields[property.Name] = ValueOf(property.Value);
            }
        }

        return fields;
    }

    /// <summary>Turns a duration that the API shows as text into nanoseconds.</summary>
    public static void ParseDuration(Fields fields, string name)
    {
        if (fields.Text(name) is { Length: > 0 } text && GoDuration.TryParse(text, out GoDuration duration, out _))
        {
            fields[name] = duration.Nanoseconds;
        }
    }

    private static object? ValueOf(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object => Of(json),
        JsonValueKind.Array => json.EnumerateArray().Select(ValueOf).ToList(),
        JsonValueKind.String => Encoding.UTF8.GetBytes(json.GetString()!),
        JsonValueKind.Number when json.TryGetInt64(out long number) => number,
        JsonValueKind.Number when json.TryGetUInt64(out ulong number) => number,
        JsonValueKind.Number => json.GetDouble(),
        JsonValueKind.True or JsonValueKind.False => json.GetBoolean(),
        _ => null,
    };
}
