using K8sConsul.Api;
using K8sConsul.Api.Filtering;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Reading;
using K8sConsul.State.Radix;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.Summaries;

/// <summary><c>/v1/internal/ui/node…</c>: nodes with all their services and checks, in the format that Consul's web UI uses.</summary>
public sealed class NodeDumpEndpoints(StateReader reader)
{
    internal ValueTask<ApiResponse> ListAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        Predicate<NodeRecord>? keep = FilterSchemas.Bind(FilterSchemas.Node, request);

        // Only the index is needed to decide whether to wait, so the list is built with the response.
        return reader.ReadSharedAsync(
            request,
            static (state, watches) => (state.Whole.HealthIndex(watches), state),
            isAbsent: null,
            state =>
            {
                RadixRange<NodeRecord> nodes = state.NodeList(watches: null).Nodes;
                List<Dump> dumps = [.. nodes.Where(node => keep is null || keep(node)).Select(node => Dump.Of(state, node, watches: null))];
                return ApiResponse.Json(request, json => RecordJson.WriteList(json, dumps, Write));
            },
            tellConsistency: false,
            cancellationToken);
    }

    internal ValueTask<ApiResponse> ReadAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string name = request.RequireArgument("Missing node name");
        return reader.ReadAsync(
            request,
            (state, watches) =>
            {
                (ulong index, NodeRecord? node, _) = state.NodeServices(name, watches);
                index = Math.Max(index, state.ChecksOfNode(name, watches).Index);
                return (index, node is null ? null : Dump.Of(state, node, watches));
            },
            static dump => dump is null,
            dump => dump is null ? ApiResponse.EmptyWithStatus(404).WithoutMeta() : ApiResponse.Json(request, json => Write(json, dump)),
            tellConsistency: false,
            cancellationToken);
    }

    private static void Write(GoJsonWriter json, Dump dump)
    {
        json.BeginObject();
        json.Name("ID"u8);
        json.String(dump.Node.Id);
        json.Name("Node"u8);
        json.String(dump.Node.Node);
        json.Name("Address"u8);
        json.String(dump.Node.Address);
        json.Name("TaggedAddresses"u8);
        RecordJson.WriteMap(json, dump.Node.TaggedAddresses);
        json.Name("Meta"u8);
        RecordJson.WriteMap(json, dump.Node.Meta);
        json.Name("Services"u8);
        RecordJson.WriteList(json, dump.Services, static (json, service) => RecordJson.WriteNodeService(json, service, tagsNullable: true));
        json.Name("Checks"u8);
        RecordJson.WriteList(json, dump.Checks, static (json, check) => RecordJson.WriteCheck(json, check, tagsNullable: true));
        json.EndObject();
    }

    private sealed record Dump(NodeRecord Node, List<ServiceRecord> Services, List<CheckRecord> Checks)
    {
        public static Dump Of(StateView state, NodeRecord node, WatchSet? watches) =>
            new(node, [.. state.NodeServices(node.Node, watches).Services], [.. state.ChecksOfNode(node.Node, watches).Checks]);
    }
}
