using System.Text.Json.Nodes;
using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

/// <summary>Searching, copying, renaming, exporting and deleting keys, and the check of YAML.</summary>
public sealed class KeyToolTests(Browser browser, DemoAgent agent)
{
    private const string LargestFlags = "18446744073709551615";

    [Fact]
    public async Task The_search_covers_the_folders_below_and_a_deletion_counts_their_keys()
    {
        foreach (string key in (string[])["tree/a/b/Timeout", "tree/a/size", "tree/timeouts/x", "treetop"])
        {
            await agent.PutAsync("/v1/kv/" + key, "1");
        }

        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/kv/tree/?filter=timeout");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Listitem)).ToHaveTextAsync(["timeouts/", "a/b/Timeout", "timeouts/x"]);
        await tab.Button("Delete folder").ClickAsync();
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("This deletes 3 keys");
    }

    [Fact]
    public async Task A_copy_a_rename_and_an_export_keep_the_bytes_and_flags_and_replace_no_key()
    {
        await agent.PutAsync("/v1/txn", $$$"""[{"KV":{"Verb":"set","Key":"moved/a","Value":"AP8=","Flags":{{{LargestFlags}}}}}]""");
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/kv/moved/a/edit");
        await NameAsync(tab, "Copy", "moved/b");
        await Tab.SeesAsync(tab.Heading("b"));

        await NameAsync(tab, "Rename", "moved/a");
        await Tab.SeesAsync(tab.Page.GetByText("moved/a exists already."));
        await tab.Button("Cancel").ClickAsync();
        await NameAsync(tab, "Rename", "moved/deep/c");
        await Tab.SeesAsync(tab.Heading("c"));

        await tab.Link("moved").ClickAsync();
        IDownload download = await tab.Page.RunAndWaitForDownloadAsync(() => tab.Button("Export").ClickAsync());
        Assert.Equal(
            $$"""[{"key":"moved/a","flags":{{LargestFlags}},"value":"AP8="},"""
            + $$"""{"key":"moved/deep/c","flags":{{LargestFlags}},"value":"AP8="}]""",
            JsonNode.Parse(await File.ReadAllTextAsync(await download.PathAsync()))!.ToJsonString());
    }

    [Fact]
    public async Task A_text_is_renamed_from_its_form()
    {
        await agent.PutAsync("/v1/kv/renamed/old", "text");
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/kv/renamed/old/edit");
        await NameAsync(tab, "Rename", "renamed/new");
        await Tab.SeesAsync(tab.Heading("new"));
        Assert.Equal("""["renamed/new"]""", await agent.Http.GetStringAsync("/v1/kv/renamed/?keys"));
    }

    [Fact]
    public async Task A_value_that_is_too_large_for_a_transaction_is_renamed_and_replaces_no_key()
    {
        string value = new('\0', 512 * 1024);
        await agent.PutAsync("/v1/kv/large/old?flags=" + LargestFlags, value);
        await agent.PutAsync("/v1/kv/large/taken", "mine");
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/kv/large/old/edit");
        await NameAsync(tab, "Rename", "large/taken");
        await Tab.SeesAsync(tab.Page.GetByText("large/taken exists already."));
        await tab.Button("Cancel").ClickAsync();

        await NameAsync(tab, "Rename", "large/new");
        await Tab.SeesAsync(tab.Heading("new"));
        await Tab.SeesAsync(tab.Page.GetByText(LargestFlags));
        Assert.Equal("""["large/new","large/taken"]""", await agent.Http.GetStringAsync("/v1/kv/large/?keys"));
        Assert.Equal(value, await agent.Http.GetStringAsync("/v1/kv/large/new?raw"));
        Assert.Equal("mine", await agent.Http.GetStringAsync("/v1/kv/large/taken?raw"));
    }

    [Fact]
    public async Task Invalid_YAML_is_saved_only_after_a_warning()
    {
        const string Valid = "a: !Ref b\n---\nc: &d [1]\ne: *d\n";
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/kv/checked/create");
        await tab.Page.GetByLabel("Name").FillAsync("app.yaml");
        await tab.Field("Value").FillAsync("a: 1\na: 2\n");
        await tab.Button("Create").ClickAsync();
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Alert)).ToContainTextAsync("Invalid YAML: Map keys must be unique at line 2");
        await tab.Field("Value").FillAsync(Valid);
        await tab.Button("Create").ClickAsync();

        await tab.Link("app.yaml").ClickAsync();
        await tab.Field("Value").FillAsync("a: [1\n");
        await tab.Button("Save").ClickAsync();
        await Tab.SeesAsync(tab.Button("Save anyway"));
        Assert.Equal(Valid, await agent.Http.GetStringAsync("/v1/kv/checked/app.yaml?raw"));
        await tab.Button("Save anyway").ClickAsync();
        await Tab.SeesAsync(tab.Page.GetByText("Saved."));
        Assert.Equal("a: [1\n", await agent.Http.GetStringAsync("/v1/kv/checked/app.yaml?raw"));
    }

    private static async Task NameAsync(Tab tab, string action, string name)
    {
        await tab.Button(action).ClickAsync();
        await tab.Page.GetByLabel("New name").FillAsync(name);
        await tab.Page.GetByLabel("New name").PressAsync("Enter");
    }
}
