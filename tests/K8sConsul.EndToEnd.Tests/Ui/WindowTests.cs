using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

/// <summary>The windows of one browser share its six connections to the agent.</summary>
[FullTier(Part.Integrations)]
public sealed class WindowTests(Browser browser, DemoAgent agent)
{
    /// <summary>The list of nodes has three blocking queries, so two windows could take all connections.</summary>
    [Fact]
    public async Task Five_visible_windows_load_and_all_follow_a_change()
    {
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        List<IPage> windows = [];
        for (int opened = 0; opened < 5; opened++)
        {
            IPage window = await tab.Page.Context.NewPageAsync();
            await window.GotoAsync("/ui/dc1/nodes?filter=window-");
            await Tab.SeesAsync(window.GetByText("No node matches."));
            windows.Add(window);
        }

        await agent.PutAsync("/v1/catalog/register", """{"Node":"window-1","Address":"192.0.2.1"}""");
        foreach (IPage window in windows)
        {
            await Tab.SeesAsync(window.GetByText("window-1"));
            Assert.False(await window.EvaluateAsync<bool>("document.hidden"));
            await Assertions.Expect(window.GetByRole(AriaRole.Alert)).ToHaveCountAsync(0);
        }

        await agent.PutAsync("/v1/catalog/deregister", """{"Node":"window-1"}""");
    }
}
