using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Mesh;
using K8sConsul.Mesh.Reviews;

namespace K8sConsul.Server.ConfigEntries;

/// <summary>Writes the mesh's records with Go's escapes and indentation, like all other responses.</summary>
internal static class MeshResponses
{
    /// <summary>An estimate for an intention, or for an element of an encoded list. Both are made for the response.</summary>
    public const long ItemBytes = 400;

    /// <summary>More would not fit into the header.</summary>
    private const int WarningsMax = 32;

    public static IEnumerable<string> TextsOf(IEnumerable<RuleWarning> warnings) =>
        warnings.Take(WarningsMax).Select(static warning => warning.ToString());

    public static ApiResponse Of(ApiRequest request, object record) => ApiResponse.Json(request, json => WriteRecord(json, record));

    /// <remarks>ACLs apply before the filter, or the header would reveal whether a hidden record matches.</remarks>
    public static ApiResponse ListOf<T>(ApiRequest request, IEnumerable<T> records, Func<T, bool> mayRead, Predicate<T>? filter)
        where T : class
    {
        List<T> visible = [.. records];
        bool hasHidden = visible.RemoveAll(record => !mayRead(record)) > 0;
        List<T> shown = filter is null ? visible : visible.FindAll(filter);
        ApiResponse response = ApiResponse.Json(request, json => RecordJson.WriteList(json, shown, WriteRecord, shown.Count * ItemBytes));
        return hasHidden ? response.WithHeader(ApiResponse.FilteredByAclsHeader, "true") : response;
    }

    public static void WriteRecord(GoJsonWriter json, object record) => Write(json, MeshTree.Encode(record));

    private static void Write(GoJsonWriter json, object? tree)
    {
        switch (tree)
        {
            case string text:
                json.String(text);
                break;
            case IReadOnlyDictionary<string, object?> map:
                json.BeginObject();
                foreach ((string key, object? value) in map)
                {
                    json.Name(key);
                    Write(json, value);
                }

                json.EndObject();
                break;
            case IReadOnlyList<object?> list:
                RecordJson.WriteList(json, list, Write, list.Count * ItemBytes);
                break;
            case bool flag:
                json.Bool(flag);
                break;
            case long number:
                json.Number(number);
                break;
            case ulong number:
                json.Number(number);
                break;
            case double number:
                json.Number(number);
                break;
            default:
                json.Null();
                break;
        }
    }
}
