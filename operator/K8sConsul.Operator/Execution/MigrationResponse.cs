using System.Text.Json;
using System.Text.Json.Serialization;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Execution;

/// <summary>The part of <c>/v1/operator/migration</c> that the operator needs.</summary>
internal sealed partial record MigrationResponse(
    string Mode, ulong Stage, List<MigrationResponse.Source>? Sources, List<string>? RemainingClients)
{
    public const string Path = "operator/migration";

    /// <exception cref="JsonException">The body is not such a response.</exception>
    public static ObservedMigration Parse(byte[] json)
    {
        MigrationResponse response =
            JsonSerializer.Deserialize(json, MigrationJson.Default.MigrationResponse) ?? throw new JsonException();
        MigrationPhase phase = response switch
        {
            { Mode: "own", Stage: 0 } => MigrationPhase.NeverRelayed,
            { Mode: "own" } => MigrationPhase.Switched,
            _ => MigrationPhase.Relaying,
        };

        // Each server has its own order, and the status must not change with the server that was asked.
        Source? failing = response.Sources?.Where(static source => !string.IsNullOrEmpty(source.Error))
            .MinBy(static source => source.Address, StringComparer.Ordinal);
        return new ObservedMigration(phase)
        {
            SourceError = phase == MigrationPhase.Relaying && failing is not null ? $"{failing.Address}: {failing.Error}" : null,
            MayHaveData = response.Stage > 1,
            RemainingClients = response.RemainingClients?.Count ?? 0,
        };
    }

    internal sealed record Source(string Address, string? Error);

    [JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
    [JsonSerializable(typeof(MigrationResponse))]
    private sealed partial class MigrationJson : JsonSerializerContext;
}
