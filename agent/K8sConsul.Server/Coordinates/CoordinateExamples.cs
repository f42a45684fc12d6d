using K8sConsul.Api;

namespace K8sConsul.Server.Coordinates;

internal static class CoordinateExamples
{
    private const string Coordinate = """
        {"Node": "big", "Segment": "[item]", "Coord": {"Vec": [0, 0, 0, 0, 0, 0, 0, 0], "Error": 1.5, "Adjustment": 0, "Height": 0.1}}
        """;

    public static RequestExample[] Update => [new(Body: Coordinate) { IsStoredLater = true, Reads = ["/v1/catalog/nodes?near=big"] }];
}
