using System.Globalization;
using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

/// <summary>The page of a server of one datacenter shows the other one too.</summary>
public sealed class DatacenterTests(Browser browser) : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("k8sconsul-ui-datacenters-");
    private readonly List<AgentProcess> _servers = [];

    public async ValueTask DisposeAsync()
    {
        foreach (AgentProcess server in _servers)
        {
            await server.DisposeAsync();
        }

        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task The_menu_leads_to_the_other_datacenter_and_the_address_can_be_shared()
    {
        AgentProcess rome = await StartAsync("rome", "pizza", "-ui");
        await StartAsync("oslo", "fish", string.Create(CultureInfo.InvariantCulture, $"-retry-join-wan=127.0.0.1:{rome.WanPort}"));
        await Eventually.TrueAsync(
            "each datacenter answers in the other",
            async () =>
            {
                using HttpResponseMessage answer = await rome.Http.GetAsync("/v1/health/service/fish?dc=oslo");
                return answer.IsSuccessStatusCode;
            },
            () => rome.Log);

        await using Tab tab = await browser.OpenAsync(rome.Http.BaseAddress!);
        await tab.Page.GotoAsync("/ui/");
        await Tab.SeesAsync(tab.Link("pizza"));
        await tab.Page.GetByLabel("Datacenter").SelectOptionAsync("oslo");
        await Tab.SeesAsync(tab.Link("fish"));
        await Assertions.Expect(tab.Link("pizza")).ToHaveCountAsync(0);

        await using Tab shared = await browser.OpenAsync(rome.Http.BaseAddress!);
        await shared.Page.GotoAsync(tab.Page.Url);
        await shared.Link("fish").ClickAsync();
        await Tab.SeesAsync(shared.Page.GetByText("192.0.2.7:80"));
        await Assertions.Expect(shared.Page).ToHaveURLAsync(new Uri(rome.Http.BaseAddress!, "/ui/oslo/services/fish").ToString());
        await Assertions.Expect(shared.Page.GetByLabel("Datacenter")).ToHaveValueAsync("oslo");
    }

    /// <param name="service">It has an instance there.</param>
    private async Task<AgentProcess> StartAsync(string datacenter, string service, string argument)
    {
        var server = new AgentProcess(datacenter + "-1", _folder.FullName, "-server", "-bootstrap", "-datacenter=" + datacenter, argument);
        _servers.Add(server);
        await server.StartWithLeaderAsync();
        using HttpResponseMessage answer = await server.Http.PutAsync(
            "/v1/catalog/register", JsonContent.Create(new { Node = "market", Address = "192.0.2.7", Service = new { Service = service, Port = 80 } }));
        answer.EnsureSuccessStatusCode();
        return server;
    }
}
