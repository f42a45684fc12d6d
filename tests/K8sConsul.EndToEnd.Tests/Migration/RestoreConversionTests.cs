using System.Text.Json.Nodes;
using static K8sConsul.EndToEnd.Tests.Migration.MigrationSite;

namespace K8sConsul.EndToEnd.Tests.Migration;

/// <summary>Restores a snapshot of Consul 1.8.7 through the API, without <c>consul migrate</c>.</summary>
[FullTier(Part.Integrations)]
public sealed class RestoreConversionTests
{
    [Fact]
    public async Task The_leader_converts_the_snapshot_and_says_so()
    {
        await using var site = new MigrationSite();
        AgentProcess theirs = site.Start(HashiCorp, "theirs", "-dev");
        AgentProcess ours = site.Start(AgentProcess.Program, "ours", "-dev");
        await Task.WhenAll(WaitForLeaderAsync(theirs), WaitForLeaderAsync(ours));
        await PutAsync(theirs, "catalog/register", """
            {"Node":"external","Address":"127.0.0.9","Service":{"Service":"db"},
             "Checks":[{"Name":"disk","Status":"passing"},{"Name":"pg","Status":"passing"}]}
            """);
        await PutAsync(theirs, "session/create", """{"Node":"external","NodeChecks":["disk"],"Checks":["pg"]}""");
        await PutAsync(theirs, "connect/intentions", """{"SourceName":"web","DestinationName":"DB","Action":"deny"}""", HttpMethod.Post);

        CancellationToken cancellationToken = TestContext.Current.CancellationToken;
        using var archive = new ByteArrayContent(await theirs.Http.GetByteArrayAsync("/v1/snapshot", cancellationToken));
        using HttpResponseMessage response = await ours.Http.PutAsync("/v1/snapshot", archive, cancellationToken);

        string warnings = await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync(cancellationToken);
        Assert.StartsWith("Warning: intention \"web => DB\": copied for \"db\"", warnings, StringComparison.Ordinal);
        Assert.False((bool)(await GetAsync(ours, "connect/intentions/check?source=web&destination=db"))["Allowed"]!);
        JsonNode session = (await GetAsync(ours, "session/list"))[0]!;
        Assert.Equal("""["disk","pg"]""", session["NodeChecks"]!.ToJsonString());
    }
}
