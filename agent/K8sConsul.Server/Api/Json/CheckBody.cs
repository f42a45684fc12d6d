using K8sConsul.Contracts.GoJson;
using K8sConsul.State.Records;

namespace K8sConsul.Api.Json;

/// <summary>Decodes a check in the body of a catalog registration.</summary>
public static class CheckBody
{
    /// <param name="body">An object, or null.</param>
    /// <param name="path">The field of the registration that holds it: <c>Check</c> or <c>Checks</c>.</param>
    /// <param name="strict">Whether unknown members are refused.</param>
    public static CheckRecord Decode(GoJsonValue body, string path, bool strict = true) =>
        ApiFields.ReadCheckRecord(body, new JsonPlace("RegisterRequest." + path, path + ".", IsStrict: strict));

    public static IReadOnlyList<KeyValuePair<string, IReadOnlyList<string>>> Header(GoJsonValue value, string field) =>
    [
        .. JsonDecode.Members(value, field, "map[string][]string")
            .Select(m => new KeyValuePair<string, IReadOnlyList<string>>(m.Key, JsonDecode.Texts(m.Value, field)))
            .OrderBy(m => m.Key, StringComparer.Ordinal),
    ];
}
