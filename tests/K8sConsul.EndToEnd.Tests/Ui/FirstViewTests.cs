using System.Globalization;
using System.Text.Json;
using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

/// <summary>The page with 5,000 services. The test's output tells how long the first view takes, and the UI's README has the figure.</summary>
[FullTier(Part.Integrations)]
public sealed class FirstViewTests(Browser browser, ITestOutputHelper output) : IAsyncDisposable
{
    private const int Services = 5000;
    private const int Loads = 5;

    /// <summary>From the navigation to the frame with the first rows. The console tells it: a script that asks again and again would slow the page.</summary>
    private const string Watch = """
        new MutationObserver((_, observer) => {
          if (document.querySelector('.row')) {
            observer.disconnect();
            requestAnimationFrame(() => setTimeout(() => console.log(performance.now())));
          }
        }).observe(document, { childList: true, subtree: true });
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("k8sconsul-first-view-");
    private AgentProcess? _agent;

    public async ValueTask DisposeAsync()
    {
        if (_agent is not null)
        {
            await _agent.DisposeAsync();
        }

        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Five_thousand_services_show_and_can_be_searched()
    {
        _agent = new AgentProcess("many", _folder.FullName, "-server", "-bootstrap", "-ui");
        await _agent.StartWithLeaderAsync();
        foreach (int[] some in Enumerable.Range(0, Services).Chunk(100))
        {
            using HttpResponseMessage answer = await _agent.Http.PutAsync("/v1/txn", new StringContent(
                // Not at the agent's own node, from which it takes away what it does not know.
                """[{"Node":{"Verb":"set","Node":{"Node":"elsewhere","Address":"192.0.2.1"}}},""" + string.Join(',', some.Select(static i => $$$$"""{"Service":{"Verb":"set","Node":"elsewhere","Service":{"ID":"s{{{{i}}}}","Service":"service-{{{{i:0000}}}}","Port":80,"Tags":["v1","http"]}}}""")) + "]"));
            answer.EnsureSuccessStatusCode();
        }

        // What the page asks for before it asks for all.
        await _agent.Http.PutAsync("/v1/catalog/register", new StringContent(
            """{"Node":"elsewhere","Address":"192.0.2.1","SkipNodeUpdate":true,"Check":{"CheckID":"ill","ServiceID":"s4999","Status":"critical"}}"""));
        JsonElement[] first = await _agent.Http.GetFromJsonAsync<JsonElement[]>("/v1/internal/ui/services?first=2") ?? [];
        Assert.Equal(["service-4999", "consul"], first.Select(static service => service.GetProperty("Name").GetString()));

        List<double> times = [];
        for (int load = 0; load < Loads; load++)
        {
            await using Tab tab = await browser.OpenAsync(_agent.Http.BaseAddress!);
            await tab.Page.AddInitScriptAsync(Watch);
            IConsoleMessage told = await tab.Page.RunAndWaitForConsoleMessageAsync(() => tab.Page.GotoAsync("/ui/dc1/services"));
            times.Add(double.Parse(told.Text, CultureInfo.InvariantCulture));
            await Tab.SeesAsync(tab.Page.GetByText("5,001 services"));
            if (load == 0)
            {
                await tab.Page.Keyboard.PressAsync("/");
                await tab.Page.Keyboard.TypeAsync("service-4321");
                await Assertions.Expect(tab.Page.Locator(".row")).ToHaveCountAsync(1);
            }
        }

        output.WriteLine("First view with 5,000 services: " + string.Join(", ", times.Select(static ms => ms.ToString("0", CultureInfo.InvariantCulture))) + " ms");
    }
}
