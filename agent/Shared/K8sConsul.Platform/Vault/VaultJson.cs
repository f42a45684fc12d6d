using System.Text.Json;

namespace K8sConsul.Vault;

/// <summary>Reads members of Vault's JSON. A member that is missing, null or of another type gives an empty value.</summary>
public static class VaultJson
{
    /// <summary>A century, which can be added to any date.</summary>
    private const double SecondsMax = 100d * 365 * 24 * 3600;

    public static JsonElement Member(this JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out JsonElement member) ? member : default;

    public static string Text(this JsonElement json, string name) =>
        json.Member(name) is { ValueKind: JsonValueKind.String } text ? text.GetString()! : string.Empty;

    public static bool Flag(this JsonElement json, string name) => json.Member(name).ValueKind == JsonValueKind.True;

    public static TimeSpan Seconds(this JsonElement json, string name) =>
        json.Member(name) is { ValueKind: JsonValueKind.Number } number && number.TryGetDouble(out double seconds)
            ? TimeSpan.FromSeconds(Math.Clamp(seconds, 0, SecondsMax))
            : TimeSpan.Zero;

    public static IReadOnlyList<string> Texts(this JsonElement json, string name) =>
        json.Member(name) is { ValueKind: JsonValueKind.Array } list
            ? [.. list.EnumerateArray().Where(static one => one.ValueKind == JsonValueKind.String).Select(static one => one.GetString()!)]
            : [];
}
