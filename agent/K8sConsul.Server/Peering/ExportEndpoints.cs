using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Mesh;
using K8sConsul.Server.Reading;

namespace K8sConsul.Server.Peering;

/// <summary>Lists what the config entry <c>exported-services</c> exports.</summary>
/// <param name="datacenter">The own one.</param>
internal sealed class ExportEndpoints(StateReader reader, PeerGrants grants, string datacenter)
{
    /// <summary>The registered services that are exported, with those to whom.</summary>
    internal ValueTask<ApiResponse> ResolveAsync(ApiRequest request, CancellationToken cancellationToken) => reader.ReadAsync(
        request,
        (view, watches) =>
        {
            (ulong index, ExportedServicesEntry? exports) = view.Whole.ExportedServices(watches);
            var consumers = new ExportConsumers(exports);
            IEnumerable<string> names = view.Whole.ServiceNames.Select(static service => service.Value);
            string[] exported = [.. names.Where(consumers.IsExported).Order(StringComparer.Ordinal)];
            return (Math.Max(index, view.Whole.ServiceList(watches).Index), (Services: exported, Consumers: consumers));
        },
        resolved => ApiResponse.Json(request, json => RecordJson.WriteList(json, resolved.Services, (json, service) =>
        {
            json.BeginObject();
            json.Name("Service"u8);
            json.String(service);
            json.Name("Consumers"u8);
            json.BeginObject();
            json.Name("Peers"u8);
            RecordJson.WriteTexts(json, resolved.Consumers.PeersOf(service));
            json.EndObject();
            json.EndObject();
        })),
        tellConsistency: false,
        cancellationToken);

    /// <summary><c>/v1/internal/ui/exported-services</c>: those of the services that one peer may ask for which the caller may see.</summary>
    internal ValueTask<ApiResponse> ForPeerAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string peer = request.Query["peer"];
        if (peer.Length == 0)
        {
            throw ApiRefusedException.BadRequest("Missing ?peer, the name of a peering");
        }

        return reader.ReadAsync(
            request,
            (view, watches) =>
            {
                ulong index = Math.Max(grants.Of(peer, view.Whole, watches).Index, view.Whole.ServiceList(watches).Index);
                return (index, grants.ServicesFor(peer, view.Whole).Where(view.SeesService).ToArray());
            },
            names => ApiResponse.Json(request, json => RecordJson.WriteList(json, names, (json, name) =>
            {
                json.BeginObject();
                json.Name("Name"u8);
                json.String(name);
                json.Name("Datacenter"u8);
                json.String(datacenter);
                json.EndObject();
            })),
            tellConsistency: false,
            cancellationToken);
    }
}
