namespace K8sConsul.Agent.Tests.Http.Reads;

/// <summary>A body that is encoded at once takes its memory before any share can refuse it. So every long list must be streamed.</summary>
[CiTier]
public sealed class StreamedReadTests
{
    private const int WholeBytesMax = 128 * 1024;

    [Fact]
    public async Task No_long_list_is_encoded_at_once()
    {
        await using ReadAgent server = await ReadAgent.StartServerAsync();
        var data = new ReadData(server);
        await data.GrowAsync(1000);
        await Parallel.ForAsync(0, 300, TestContext.Current.CancellationToken, async (i, _) => await server.WriteAsync(
            "/v1/agent/service/register",
            $$"""{"ID": "own{{i}}", "Name": "web", "Tags": ["{{new string('x', 500)}}"], "Check": {"TTL": "1h", "Status": "passing"} }"""));

        List<string> failures = [];
        foreach (ReadTarget target in ReadTargets.Of(server, data).Where(IsJudged))
        {
            if (await server.GetLengthAsync(target.With("pretty")) is > WholeBytesMax and var length)
            {
                failures.Add($"{target} is encoded at once, with {length} bytes");
            }
        }

        GeneratedReadTests.AssertNone(failures);
    }

    /// <summary>The cache keeps whole bodies, within its own limit.</summary>
    private static bool IsJudged(ReadTarget target) => target.Query != "cached" && !ReadTargets.WithoutData.Contains(target.Route.Path);
}
