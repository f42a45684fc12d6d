using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Checks;

/// <summary>A check that passes in Consul passes here. Both programs get the rows of <c>odd-checks.json</c> through their API.</summary>
public sealed class OddCheckTests
{
    [Fact]
    public void Every_difference_has_a_reason()
    {
        Assert.All(OddCheck.ReadAll(), static row =>
        {
            Assert.NotEqual(row.Status, row.Ours, StringComparer.Ordinal);
            Assert.Equal(row.Ours is null, row.Reason is null);
        });
    }

    [Fact]
    public async Task Our_agent_finds_the_status_of_the_table()
    {
        await using OurAgent agent = await OurAgent.StartAsync("enable_script_checks = true");
        await AssertStatusesAsync(
            agent.Http, static row => row.Openssl is null && row.Listen != "::1", static row => row.Ours ?? row.Status);
    }

    [Fact]
    public async Task Our_agent_finds_the_status_of_the_rows_that_need_IPv6()
    {
        Loopback.RequireIPv6();
        await using OurAgent agent = await OurAgent.StartAsync("");
        await AssertStatusesAsync(agent.Http, static row => row.Listen == "::1", static row => row.Ours ?? row.Status);
    }

    [Fact]
    [CiTier]
    public async Task Our_agent_finds_the_status_of_the_rows_that_need_OpenSSL()
    {
        await using OurAgent agent = await OurAgent.StartAsync("");
        await AssertStatusesAsync(agent.Http, static row => row.Openssl is not null, static row => row.Ours ?? row.Status);
    }

    [Fact]
    [FullTier(Part.Integrations)]
    public async Task Consul_finds_the_status_of_the_table()
    {
        await using RealConsul consul = await RealConsul.StartAsync();
        await AssertStatusesAsync(consul.Http, static row => row.Listen != "::1" || Loopback.HasIPv6, static row => row.Status);
    }

    private static async Task AssertStatusesAsync(HttpClient agent, Func<OddCheck, bool> isChosen, Func<OddCheck, string> expected)
    {
        await using HealthHost grpc = await HealthHost.StartAsync(hasHealth: true);
        await using var targets = new OddTargets(grpc);
        OddCheck[] rows = [.. OddCheck.ReadAll().Where(isChosen)];
        string[] checks = new string[rows.Length];
        for (int i = 0; i < rows.Length; i++)
        {
            checks[i] = await targets.StartAsync(rows[i]);
        }

        // Each check begins with a status that is not expected, so that a result without output shows too.
        string Initial(OddCheck row) => expected(row) == "warning" ? "critical" : "warning";
        foreach ((OddCheck row, string check) in rows.Zip(checks))
        {
            await RegisterAsync(agent, JsonNode.Parse(check)!, row.Name, Initial(row));
        }

        JsonNode results = new JsonObject();
        string Found(OddCheck row, string member) => (string)results[row.Name]![member]!;
        bool HasRun(OddCheck row) => Found(row, "Status") != Initial(row) || Found(row, "Output").Length > 0;
        await Eventually.TrueAsync(
            "every check has run",
            async () =>
            {
                results = JsonNode.Parse(await agent.GetStringAsync("/v1/agent/checks"))!;
                return Array.TrueForAll(rows, HasRun);
            },
            () => string.Join('\n', rows.Where(row => !HasRun(row)).Select(static row => row.Name)));

        string[] wrong =
        [
            .. from row in rows
               where Found(row, "Status") != expected(row)
               select $"{row.Name}: {Found(row, "Status")}: {Found(row, "Output")}",
        ];
        Assert.True(wrong.Length == 0, string.Join('\n', wrong));
    }

    private static async Task RegisterAsync(HttpClient agent, JsonNode check, string name, string status)
    {
        check["Name"] = name;
        check["Status"] = status;
        check["Interval"] = "3s";
        check["Timeout"] = "45s";
        using var body = new StringContent(check.ToJsonString());
        using HttpResponseMessage response = await agent.PutAsync("/v1/agent/check/register", body);
        Assert.True(response.IsSuccessStatusCode, $"{name}: {await response.Content.ReadAsStringAsync()}");
    }
}
