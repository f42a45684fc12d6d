using K8sConsul.Api;
using K8sConsul.State;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Catalog;

/// <summary>Sorts by network distance (<c>?near</c>). The sort is stable, and nodes without a coordinate come last.</summary>
internal static class NearSorting
{
    /// <summary>
    /// The node to measure distances from. Null if the request does not ask for sorting, or comes from another datacenter: distances are
    /// known only within a datacenter.
    /// </summary>
    public static string? Source(ApiRequest request) => request.Query["near"] switch
    {
        "" => null,
        _ when request.IsFromRemoteDatacenter => null,
        "_agent" => request.Source.Node,
        string node => node,
    };

    /// <summary>
    /// Orders <paramref name="rows"/> by distance from <paramref name="source"/>. The order is unchanged if the source is null or has no
    /// coordinate.
    /// </summary>
    public static IReadOnlyList<T> Sort<T>(StateSnapshot state, string? source, IReadOnlyList<T> rows, Func<T, string> nodeOf)
    {
        if (source is null || Coordinate(state, source) is not { } origin)
        {
            return rows;
        }

        return [.. rows.OrderBy(row => Coordinate(state, nodeOf(row)) is { } to ? origin.NanosecondsTo(to) : double.PositiveInfinity)];
    }

    private static CoordinateRecord? Coordinate(StateSnapshot state, string node) =>
        state.CoordinatesOfNode(node).Coordinates.FirstOrDefault(c => c.Segment.Length == 0);
}
