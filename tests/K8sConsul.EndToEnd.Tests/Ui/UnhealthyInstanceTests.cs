using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

public sealed class UnhealthyInstanceTests(Browser browser, DemoAgent agent)
{
    [Fact]
    public async Task An_unhealthy_instance_is_found_from_the_first_page_and_seen_to_recover()
    {
        await agent.RegisterAsync("worker-1", "invoices", "invoices-1", ["v1"], "critical");
        await agent.RegisterAsync("worker-2", "invoices", "invoices-2", ["v1"], "passing");
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/");
        await tab.Button("Degraded").ClickAsync();
        await Assertions.Expect(tab.Link("frontend")).ToHaveCountAsync(0);
        await tab.Link("invoices").ClickAsync();

        await tab.Button("Critical").ClickAsync();
        ILocator instances = tab.Page.Locator(".instance");
        await Assertions.Expect(instances).ToHaveCountAsync(1);
        await Assertions.Expect(instances).ToContainTextAsync("invoices-1");
        await Assertions.Expect(instances).ToContainTextAsync("connection refused");

        // The address is the view, filter and all: somebody else who gets it sees the same.
        Assert.EndsWith("/ui/dc1/services/invoices?status=critical", tab.Page.Url, StringComparison.Ordinal);

        await agent.RegisterAsync("worker-1", "invoices", "invoices-1", ["v1"], "passing");
        await Tab.SeesAsync(tab.Page.GetByText("No instance matches."));
    }
}
