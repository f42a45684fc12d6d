using System.Text.Json;
using K8sConsul.Outside;

namespace K8sConsul.Agent.Membership.AutoJoin.Aws;

/// <summary>The responses of the metadata services, which are JSON objects.</summary>
internal static class AwsJson
{
    /// <param name="what">Names the document in an error.</param>
    /// <returns>A function from a field's name to its string; empty for an absent field.</returns>
    public static Func<string, string> Fields(OutsideResponse response, string what)
    {
        if (!response.IsSuccess)
        {
            throw new DiscoveryException($"cannot read {what}: status {response.StatusCode}");
        }

        var fields = new Dictionary<string, string>(StringComparer.Ordinal);
        try
        {
            using var document = JsonDocument.Parse(response.Body);
            foreach (JsonProperty field in document.RootElement.EnumerateObject())
            {
                fields[field.Name] = field.Value.ValueKind == JsonValueKind.String ? field.Value.GetString()! : string.Empty;
            }
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            throw new DiscoveryException($"cannot read {what}: the response is not a JSON object");
        }

        return name => fields.GetValueOrDefault(name, string.Empty);
    }
}
