using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Datacenters;
using K8sConsul.Server.Reading;
using K8sConsul.State.Commands;
using K8sConsul.State.Limits;
using K8sConsul.State.Radix;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Coordinates;

/// <summary>Takes coordinates as they arrive; the leader stores them in batches.</summary>
public interface ICoordinateSink
{
    void Update(CoordinateRecord coordinate);
}

/// <summary><c>/v1/coordinate/…</c></summary>
public sealed class CoordinateEndpoints(StateReader reader, ICoordinateSink sink, IDatacenters datacenters)
{
    internal ValueTask<ApiResponse> DatacentersAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        _ = ReadOptions.Parse(request);
        return ValueTask.FromResult(ApiResponse.Json(request, json =>
        {
            json.BeginArray();
            foreach (DatacenterMap map in datacenters.Maps)
            {
                json.BeginObject();
                json.Name("Datacenter"u8);
                json.String(map.Datacenter);
                json.Name("AreaID"u8);
                json.String("wan");
                json.Name("Coordinates"u8);
                Write(json, map.Coordinates);
                json.EndObject();
            }

            json.EndArray();
        }));
    }

    internal ValueTask<ApiResponse> NodesAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string? segment = request.Query.Has("segment") ? request.Query["segment"] : null;
        return reader.ReadAsync(
            request,
            (state, watches) => state.CoordinateList(watches),
            coordinates => ApiResponse.Json(request, json => Write(
                json,
                coordinates.Where(c => segment is null || string.Equals(c.Segment, segment, StringComparison.Ordinal)))),
            tellConsistency: false,
            cancellationToken);
    }

    internal ValueTask<ApiResponse> NodeAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        // The response spells the node's name as the request did. As in Consul, it shows the coordinates of only one segment: the default
        // segment, unless the request names another.
        string node = request.Argument;
        string segment = request.Query["segment"];
        return reader.ReadAsync(
            request,
            (state, watches) =>
            {
                (ulong index, RadixRange<CoordinateRecord> found) = state.CoordinatesOfNode(node, watches);
                return (index, found.Where(c => string.Equals(c.Segment, segment, StringComparison.Ordinal)).Select(c => c with { Node = node }).ToList());
            },
            coordinates => coordinates.Count == 0,
            coordinates => coordinates.Count == 0
                ? ApiResponse.EmptyWithStatus(404).WithoutMeta()
                : ApiResponse.Json(request, json => Write(json, coordinates)),
            tellConsistency: false,
            cancellationToken);
    }

    internal ValueTask<ApiResponse> UpdateAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        CoordinateRecord coordinate;
        try
        {
            coordinate = Decode(request.Body.Span);
        }
        catch (GoJsonException error)
        {
            throw ApiRefusedException.DecodeFailed(error);
        }

        if (coordinate.Vec.Length != CoordinateRecord.Dimensions)
        {
            throw ApiRefusedException.Failed("incompatible coordinate");
        }

        if (!coordinate.Vec.All(double.IsFinite)
            || !double.IsFinite(coordinate.Error) || !double.IsFinite(coordinate.Adjustment) || !double.IsFinite(coordinate.Height))
        {
            throw ApiRefusedException.Failed("invalid coordinate");
        }

        // The batch is the leader's own work, whose names the log does not check.
        if (coordinate.Segment.Contains('\0', StringComparison.Ordinal))
        {
            throw ApiRefusedException.BadRequest("the coordinate cannot be stored: its segment must not contain a NUL character");
        }

        request.Authorizer.Demand(AclAccess.Write, AclResource.Node, coordinate.Node);
        if (!WriteLimits.TryEncode(new CoordinateCommand([coordinate]), out _, out string? problem))
        {
            throw ApiRefusedException.BadRequest($"the coordinate cannot be stored: {problem}");
        }

        sink.Update(coordinate);
        return ValueTask.FromResult(ApiResponse.Empty());
    }

    private static void Write(GoJsonWriter json, IEnumerable<CoordinateRecord> coordinates)
    {
        json.BeginArray();
        json.Items(coordinates, RecordJson.WriteCoordinate);
        json.EndArray();
    }

    private static CoordinateRecord Decode(ReadOnlySpan<byte> body)
    {
        var coordinate = new CoordinateRecord { Node = string.Empty, Vec = [] };
        foreach ((string name, GoJsonValue value) in JsonDecode.Object(body, "structs.CoordinateUpdateRequest").Members)
        {
            coordinate = name.ToLowerInvariant() switch
            {
                "node" => coordinate with { Node = JsonDecode.Text(value, "CoordinateUpdateRequest.Node") },
                "segment" => coordinate with { Segment = JsonDecode.Text(value, "CoordinateUpdateRequest.Segment") },
                "coord" => DecodeVector(value, coordinate),
                "datacenter" or "token" => coordinate,
                _ => throw JsonDecode.Unknown(name),
            };
        }

        return coordinate;
    }

    private static CoordinateRecord DecodeVector(GoJsonValue value, CoordinateRecord coordinate)
    {
        foreach ((string name, GoJsonValue member) in JsonDecode.Members(value, "CoordinateUpdateRequest.Coord", "coordinate.Coordinate"))
        {
            coordinate = name.ToLowerInvariant() switch
            {
                "vec" => coordinate with { Vec = [.. JsonDecode.List(member, "Coordinate.Coord.Vec", "[]float64").Select(v => JsonDecode.Float(v, "Coordinate.Coord.Vec"))] },
                "error" => coordinate with { Error = JsonDecode.Float(member, "Coordinate.Coord.Error") },
                "adjustment" => coordinate with { Adjustment = JsonDecode.Float(member, "Coordinate.Coord.Adjustment") },
                "height" => coordinate with { Height = JsonDecode.Float(member, "Coordinate.Coord.Height") },
                _ => throw JsonDecode.Unknown(name),
            };
        }

        return coordinate;
    }
}
