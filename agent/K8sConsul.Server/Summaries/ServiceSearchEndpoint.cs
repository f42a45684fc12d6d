using System.Globalization;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Reading;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Summaries;

/// <summary>
/// <c>/v1/internal/ui/service-search?text=TEXT</c>: the services with an instance whose address, ID or metadata contains the text, in any
/// case. Each comes with the first value that matched. The web UI needs this because its list of services has no instances.
/// </summary>
internal sealed class ServiceSearchEndpoint(StateReader reader)
{
    /// <summary>Longer than a key and a value of metadata together.</summary>
    public const int TextLengthMax = 1024;

    public ValueTask<ApiResponse> ReadAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string text = request.Query["text"];
        if (text.Length is 0 or > TextLengthMax)
        {
            throw ApiRefusedException.BadRequest($"The parameter 'text' must have 1 to {TextLengthMax} characters");
        }

        return reader.ReadAsync(
            request,
            static (view, watches) => (view.Whole.HealthIndex(watches), view),
            view => Respond(request, [.. Search(view, text)]),
            tellConsistency: false,
            cancellationToken);
    }

    private static SortedDictionary<string, string> Search(StateView view, string text)
    {
        var found = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (NodeRecord node in view.NodeList(watches: null).Nodes)
        {
            foreach (ServiceRecord instance in view.NodeServices(node.Node, watches: null).Services)
            {
                if (!found.ContainsKey(instance.Service)
                    && ValuesOf(instance, node).FirstOrDefault(it => it.Contains(text, StringComparison.OrdinalIgnoreCase)) is { } match)
                {
                    found.Add(instance.Service, match);
                }
            }
        }

        return found;
    }

    private static IEnumerable<string> ValuesOf(ServiceRecord instance, NodeRecord node)
    {
        yield return WithPort(instance.Address.Length > 0 ? instance.Address : node.Address, instance.Port);
        foreach (TaggedAddress tagged in instance.TaggedAddresses)
        {
            yield return WithPort(tagged.Address, tagged.Port);
        }

        yield return instance.Id;
        foreach ((string key, string value) in instance.Meta ?? StringMap.Empty)
        {
            yield return $"{key}={value}";
        }
    }

    private static string WithPort(string host, int port)
    {
        if (port == 0)
        {
            return host;
        }

        string enclosed = host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host;
        return string.Create(CultureInfo.InvariantCulture, $"{enclosed}:{port}");
    }

    private static ApiResponse Respond(ApiRequest request, List<KeyValuePair<string, string>> found) =>
        ApiResponse.Json(request, json => RecordJson.WriteList(json, found, Write));

    private static void Write(GoJsonWriter json, KeyValuePair<string, string> service)
    {
        json.BeginObject();
        json.Name("Name"u8);
        json.String(service.Key);
        json.Name("Match"u8);
        json.String(service.Value);
        json.EndObject();
    }
}
