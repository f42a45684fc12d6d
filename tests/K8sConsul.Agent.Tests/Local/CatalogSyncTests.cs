using K8sConsul.Agent.Api;
using K8sConsul.Api;
using K8sConsul.Clustering.Sync;
using K8sConsul.Contracts.Client;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Agent.Tests.Local;

public sealed class CatalogSyncTests
{
    [Theory]
    [InlineData(400, RefusalCode.None, 200, CatalogOutcome.Refused)]
    [InlineData(413, RefusalCode.None, 200, CatalogOutcome.Refused)]
    [InlineData(503, RefusalCode.None, 200, CatalogOutcome.Refused)]
    [InlineData(500, RefusalCode.None, 200, CatalogOutcome.Refused)]
    [InlineData(500, RefusalCode.None, 500, CatalogOutcome.Failed)]
    [InlineData(500, RefusalCode.NoLeader, 200, CatalogOutcome.Failed)]
    [InlineData(503, RefusalCode.WriteRateLimit, 200, CatalogOutcome.Failed)]
    [InlineData(429, RefusalCode.RequestRateLimit, 200, CatalogOutcome.Failed)]
    [InlineData(403, RefusalCode.PermissionDenied, 200, CatalogOutcome.PermissionDenied)]
    public async Task A_write_is_refused_only_if_other_writes_may_succeed(int status, RefusalCode code, int read, CatalogOutcome expected)
    {
        var servers = new Servers(status, code, read);
        var catalog = new CatalogSync(servers, static () => new ApiSource("n1", "dc1", string.Empty), NullLogger.Instance)
        {
            FindRefusalAsync = static _ => ValueTask.FromResult<string?>(null),
        };
        var registration = new CatalogRegistration
        {
            Node = new NodeInfo { Id = string.Empty, Name = "n1", Address = "10.0.0.1" },
            SkipNodeUpdate = false,
            Token = string.Empty,
        };

        CatalogAnswer answer = await catalog.RegisterAsync(registration, TestContext.Current.CancellationToken);

        Assert.Equal(expected, answer.Outcome);
        Assert.StartsWith("from the servers", answer.Error, StringComparison.Ordinal);
    }

    private sealed class Servers(int writeStatus, RefusalCode code, int readStatus) : IClusterApi
    {
        public ValueTask<ApiResponse> InvokeAsync(ApiRequest request, CancellationToken cancellationToken) => ValueTask.FromResult(
            request.Method == "GET" ? ApiResponse.Text(readStatus, "[]") : ApiResponse.Refusal(writeStatus, "from the servers", code));
    }
}
