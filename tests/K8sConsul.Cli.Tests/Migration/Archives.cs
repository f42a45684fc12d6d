using System.Text;
using System.Text.Json;
using K8sConsul.Cli.Commands.Migration;
using K8sConsul.State.Commands;
using K8sConsul.State.Migration;
using K8sConsul.State.Snapshots;

namespace K8sConsul.Cli.Tests.Migration;

/// <summary>Snapshots from text: each record is its type number and JSON with single quotes.</summary>
internal static class Archives
{
    public static StateArchive Of(params string[] records) => new(new SnapshotHeader(100), [.. records.Select(Record)]);

    private static StateRecord Record(string text)
    {
        string[] parts = text.Split(' ', 2);
        using var json = JsonDocument.Parse(parts[1].Replace('\'', '"'));
        return StateRecord.Of(Enum.Parse<CommandType>(parts[0]), (Fields)ValueOf(json.RootElement)!);
    }

    private static object? ValueOf(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object => json.EnumerateObject().Aggregate(new Fields(), (map, property) =>
        {
            map[property.Name] = ValueOf(property.Value);
            return map;
        }),
        JsonValueKind.Array => json.EnumerateArray().Select(ValueOf).ToList(),
        JsonValueKind.String => Encoding.UTF8.GetBytes(json.GetString()!),
        JsonValueKind.Number => json.GetInt64(),
        JsonValueKind.Null => null,
        _ => json.GetBoolean(),
    };
}
