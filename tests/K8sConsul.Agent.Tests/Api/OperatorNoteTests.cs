using System.Net;
using System.Text.Json;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Api;

/// <summary>What the Kubernetes operator tells a server, and what the server shows of it.</summary>
public sealed class OperatorNoteTests
{
    private const string Path = "/v1/operator/cluster/kubernetes";

    [Fact]
    public async Task The_last_note_is_shown_and_wakes_who_waits()
    {
        CancellationToken stop = TestContext.Current.CancellationToken;
        await using OurAgent agent = await OurAgent.StartAsync(string.Empty);
        Assert.Equal(HttpStatusCode.BadRequest, await PutAsync(agent, "{"));
        Assert.Equal(HttpStatusCode.BadRequest, await PutAsync(agent, """{"Backups":null}"""));
        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, await PutAsync(agent, new string(' ', 70_000)));

        string index = "0";
        JsonElement shown = default;
        bool isTold = false;
        while (shown.ValueKind != JsonValueKind.Object)
        {
            using HttpResponseMessage answer = await agent.Http.GetAsync($"/v1/operator/cluster?index={index}&wait=5s", stop);
            index = answer.Headers.GetValues("X-Consul-Index").Single();
            using var json = JsonDocument.Parse(await answer.Content.ReadAsStringAsync(stop));
            shown = json.RootElement.GetProperty("Kubernetes").Clone();
            if (!isTold)
            {
                Assert.Equal(JsonValueKind.Null, shown.ValueKind);
                const string Note = """{"Phase":"Restart","Step":"RestartServer","Message":"m","Backups":[{"Name":"daily/a.snap","Time":"2026-01-02T03:04:05Z","Size":7}]}""";
                Assert.Equal(HttpStatusCode.OK, await PutAsync(agent, Note));
                isTold = true;
            }
        }

        Assert.Equal(("Restart", "RestartServer", "m"), (Text("Phase"), Text("Step"), Text("Message")));
        Assert.True(shown.GetProperty("Updated").TryGetDateTimeOffset(out _));
        Assert.Equal("""[{"Name":"daily/a.snap","Time":"2026-01-02T03:04:05.000Z","Size":7}]""", JsonSerializer.Serialize(shown.GetProperty("Backups")));

        string? Text(string name) => shown.GetProperty(name).GetString();
    }

    private static async Task<HttpStatusCode> PutAsync(OurAgent agent, string body)
    {
        using HttpResponseMessage answer = await agent.Http.PutAsync(Path, new StringContent(body), TestContext.Current.CancellationToken);
        return answer.StatusCode;
    }
}
