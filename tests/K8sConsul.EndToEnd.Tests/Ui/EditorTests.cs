using System.Collections.Concurrent;
using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

/// <summary>The editor of values. <see cref="Tab"/> fails a test in which the content security policy refuses anything.</summary>
public sealed class EditorTests(Browser browser, DemoAgent agent)
{
    [Fact]
    public async Task The_editor_loads_only_when_needed_and_has_its_styles_without_inline_code()
    {
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        var requested = new ConcurrentQueue<string>();
        tab.Page.Request += (_, request) => requested.Enqueue(new Uri(request.Url).AbsolutePath);
        IResponse? page = await tab.Page.GotoAsync("/ui/dc1/kv/config/payments/");
        Assert.Contains("script-src 'self'; style-src 'self';", page!.Headers["content-security-policy"], StringComparison.Ordinal);
        await Tab.SeesAsync(tab.Link("limits"));
        Assert.DoesNotContain("/ui/editor.js", requested);

        await tab.Link("limits").ClickAsync();
        await Tab.SeesAsync(tab.Page.Locator(".cm-lineNumbers").GetByText("4"));
        await Assertions.Expect(tab.Page.Locator(".cm-scroller")).ToHaveCSSAsync("display", "flex");
        Assert.Contains("/ui/editor.js", requested);
    }

    [Fact]
    public async Task Without_the_editor_s_script_a_plain_field_saves_the_value()
    {
        await agent.PutAsync("/v1/kv/editor/plain", "a\r\nb");
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.RouteAsync("**/editor.js", static route => route.AbortAsync());
        await tab.Page.GotoAsync("/ui/dc1/kv/editor/plain/edit");
        await tab.Field("Value").FillAsync("a\nc");
        await tab.SaveKeyAsync();
        Assert.Equal("a\r\nc", await agent.Http.GetStringAsync("/v1/kv/editor/plain?raw"));
    }

    [Fact]
    public async Task The_format_is_recognized_by_the_content()
    {
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/kv/config/app/create");
        await tab.Page.GetByLabel("Name").FillAsync("data");
        foreach ((string text, string format) in ((string, string)[])
        [
            ("# Spring\nserver:\n  port: 80\n", "yaml"),
            ("server.url=http://web: 80", "text"),
            ("---\n- a\n", "yaml"),
            ("{{ key \"a\" }}", "text"),
            (" {\"a\": [1]}", "json"),
            ("-----BEGIN CERTIFICATE-----", "text"),
            ("spring.application.name: app", "yaml"),
            ("http://web:80", "text"),
        ])
        {
            await tab.Field("Value").FillAsync(text);
            await Assertions.Expect(tab.Field("Format")).ToHaveValueAsync(format);
        }
    }

    [Fact]
    public async Task The_difference_of_a_large_value_has_only_the_edited_lines()
    {
        string middle = string.Concat(Enumerable.Range(0, 20_000).Select(static i => $"setting.{i}=on\r\n"));
        await agent.PutAsync("/v1/kv/editor/large", $"first=\r\n{middle}last=");
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);

        // The search for differences has a time limit, which a busy machine must not reach.
        await tab.Page.Clock.SetFixedTimeAsync(DateTime.UtcNow);
        await tab.Page.GotoAsync("/ui/dc1/kv/editor/large/edit");
        await tab.Field("Value").FocusAsync();
        await tab.PressAsync("End", "1", "Control+End", "2");
        Assert.InRange(await tab.Page.Locator(".cm-line").CountAsync(), 1, 500);

        await tab.Button("Save").ClickAsync();
        await tab.SeesDifferenceAsync(removed: ["first=", "last="], added: ["first=1", "last=2"]);
        await Views.AssertAccessibleAsync(tab.Page, "difference");
        await tab.Button("Keep editing").ClickAsync();
        Assert.Equal($"first=\r\n{middle}last=", await agent.Http.GetStringAsync("/v1/kv/editor/large?raw"));

        await tab.SaveKeyAsync();
        Assert.Equal($"first=1\r\n{middle}last=2", await agent.Http.GetStringAsync("/v1/kv/editor/large?raw"));
    }

    [Fact]
    public async Task A_TTL_is_shown_and_survives_an_edit_a_rename_and_the_key_s_end_during_an_edit()
    {
        await agent.PutAsync("/v1/kv-ttl/editor/brief?ttl=1h", "a");
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/kv/editor/brief/edit");
        await Tab.SeesAsync(tab.Page.GetByText("1h0m0s"));
        await tab.Field("Value").FillAsync("b");
        await tab.SaveKeyAsync();
        await AssertExpiresAsync("editor/brief", "b");

        await tab.Field("Value").FillAsync("c");
        (await agent.Http.DeleteAsync("/v1/kv/editor/brief")).Dispose();
        await tab.Button("Go on with mine").ClickAsync();
        await tab.SaveKeyAsync();
        await AssertExpiresAsync("editor/brief", "c");

        await tab.Button("Rename").ClickAsync();
        await tab.Page.GetByLabel("New name").FillAsync("editor/short");
        await tab.PressAsync("Enter");
        await Tab.SeesAsync(tab.Heading("short"));
        await AssertExpiresAsync("editor/short", "c");

        await tab.Link("editor").ClickAsync();
        await tab.Button("Export").ClickAsync();
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("Some keys have a TTL");
    }

    private async Task AssertExpiresAsync(string key, string value)
    {
        Assert.Equal(value, await agent.Http.GetStringAsync($"/v1/kv/{key}?raw"));
        Assert.Contains("\"TTL\":\"1h0m0s\"", await agent.Http.GetStringAsync("/v1/kv-ttl/" + key), StringComparison.Ordinal);
    }
}
