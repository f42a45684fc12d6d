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
        return StateRecord.Of(Enum.Parse<CommandType>(parts[0]), JsonFields.Of(json.RootElement));
    }
}
