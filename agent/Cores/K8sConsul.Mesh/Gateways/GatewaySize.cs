namespace K8sConsul.Mesh;

/// <summary>What the routes of an API gateway cost to compile and to keep. A route counts once for each host name and listener.</summary>
/// <param name="Matches">A rule without any counts as one.</param>
/// <param name="RegexCount">Each takes milliseconds to compile in a gateway of release 2.3.</param>
/// <param name="Bytes">Of the rules as JSON. The filters and backends of a rule count once for each of its matches.</param>
public sealed record GatewaySize(long Matches, long RegexCount, long Bytes)
{
    public static GatewaySize Zero { get; } = new(0, 0, 0);

    public static GatewaySize Max { get; } = new(20_000, 1024, 24 * 1024 * 1024);

    public GatewaySize Plus(GatewaySize route, int copies = 1) =>
        new(Matches + (copies * route.Matches), RegexCount + (copies * route.RegexCount), Bytes + (copies * route.Bytes));

    /// <summary>Describes the first measure that is above its limit, and also above <paramref name="tolerated"/>.</summary>
    /// <returns>Null if there is none.</returns>
    public string? Excess(GatewaySize tolerated) =>
        Excess("matches", Matches, Max.Matches, tolerated.Matches)
        ?? Excess("regular expressions", RegexCount, Max.RegexCount, tolerated.RegexCount)
        ?? Excess("bytes of rules", Bytes, Max.Bytes, tolerated.Bytes);

    private static string? Excess(string unit, long value, long limit, long tolerated) =>
        value > Math.Max(limit, tolerated) ? $"{value} {unit}, and the limit is {limit}" : null;
}
