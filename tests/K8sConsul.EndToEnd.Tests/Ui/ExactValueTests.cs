using System.Text;
using System.Text.Json.Nodes;
using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

/// <summary>Saving changes what the user edited, and nothing else.</summary>
public sealed class ExactValueTests(Browser browser, DemoAgent agent)
{
    [Fact]
    public async Task An_edit_keeps_flags_a_byte_order_mark_and_mixed_line_endings()
    {
        await agent.PutAsync("/v1/kv/exact/lines?flags=18446744073709551613", "\uFEFFa\r\nb\nc\rd\r\n");
        await using Tab tab = await OpenAsync("kv/exact/lines/edit");
        await Tab.SeesAsync(tab.Page.GetByText("18446744073709551613"));
        await tab.Field("Value").FocusAsync();
        await tab.PressAsync("End", "1", "Enter", "2");

        // The ending of "b" is deleted and restored.
        await tab.PressAsync("ArrowDown", "End", "Delete", "Control+z");
        await tab.PressAsync("Control+End", "e");
        await tab.SaveKeyAsync();

        JsonNode entry = (await ReadAsync("kv/exact/lines"))[0]!;
        Assert.Equal(18446744073709551613, (ulong)entry["Flags"]!);
        Assert.Equal("\uFEFFa1\r\n2\r\nb\nc\rd\r\ne", Encoding.UTF8.GetString(Convert.FromBase64String((string)entry["Value"]!)));
    }

    [Fact]
    public async Task A_new_line_repeats_the_indentation_and_keeps_the_white_space_around_it()
    {
        await agent.PutAsync("/v1/kv/exact/spaces", "{\n\t\"a\": 1  \n}");
        await using Tab tab = await OpenAsync("kv/exact/spaces/edit");
        await tab.Field("Value").FocusAsync();
        await tab.PressAsync("ArrowDown", "End", "ArrowLeft", "Enter");
        await tab.SaveKeyAsync();
        Assert.Equal("{\n\t\"a\": 1 \n\t \n}", await agent.Http.GetStringAsync("/v1/kv/exact/spaces?raw"));
    }

    [Fact]
    public async Task Indent_changes_only_white_space()
    {
        await agent.PutAsync("/v1/kv/exact/json", """{"b":9007199254740993,"1":[1.10,-0,1e999,{ }],"b":"\u00e9\/ \", [\\"}""" + "\r\n");
        await using Tab tab = await OpenAsync("kv/exact/json/edit");
        await tab.Button("Indent").ClickAsync();
        await tab.SaveKeyAsync();

        const string Expected = """
            {
              "b": 9007199254740993,
              "1": [
                1.10,
                -0,
                1e999,
                {}
              ],
              "b": "\u00e9\/ \", [\\"
            }

            """;
        Assert.Equal(Expected.ReplaceLineEndings("\r\n"), await agent.Http.GetStringAsync("/v1/kv/exact/json?raw"));
    }

    [Fact]
    public async Task A_name_that_the_browser_would_turn_into_another_key_is_refused()
    {
        await using Tab tab = await OpenAsync("kv/exact/create");
        await tab.Page.GetByLabel("Name").FillAsync("../elsewhere");
        await tab.Button("Create").ClickAsync();
        await Tab.SeesAsync(tab.Page.GetByText("No part of a name can be"));
    }

    [Fact]
    public async Task A_policy_keeps_its_line_endings_and_the_changes_of_others()
    {
        string id = await CreateAsync("policy", """{"Name":"exact","Description":"a\r\nb","Rules":"# a\r\nacl = \"read\"\r\n"}""");
        await using Tab tab = await OpenAsync("acls/policies/" + id);
        await tab.Page.GetByLabel("Rules").FillAsync("# a\n# b\nacl = \"read\"\n");
        await tab.Page.GetByLabel("Description").FillAsync("a\nbc");
        await tab.SaveAsync();
        JsonNode policy = await ReadAsync("acl/policy/" + id);
        Assert.Equal(("a\r\nbc", "# a\r\n# b\r\nacl = \"read\"\r\n"), ((string?)policy["Description"], (string?)policy["Rules"]));

        await agent.PutAsync("/v1/acl/policy/" + id, """{"Name":"exact","Rules":"acl = \"deny\""}""");
        await tab.Button("Save").ClickAsync();
        await Tab.SeesAsync(tab.Page.GetByText("Not saved: somebody else has changed this policy."));
        Assert.Equal("acl = \"deny\"", (string?)(await ReadAsync("acl/policy/" + id))["Rules"]);
    }

    [Theory]
    [InlineData("token", "Description")]
    [InlineData("role", "Name")]
    public async Task All_rights_are_shown_kept_and_editable(string kind, string titleField)
    {
        await CreateAsync(kind, $$$"""
            {
              "{{{titleField}}}": "all-rights",
              "ServiceIdentities": [{"ServiceName": "web", "Datacenters": ["dc2"]}],
              "NodeIdentities": [{"NodeName": "old-node", "Datacenter": "dc1"}],
              "TemplatedPolicies": [{"TemplateName": "builtin/service", "TemplateVariables": {"Name": "db"}, "Datacenters": ["dc1"]}]
            }
            """);
        await using Tab tab = await OpenAsync($"acls/{kind}s?filter=old-node");
        await Assertions.Expect(tab.Page.Locator(".row .tag"))
            .ToHaveTextAsync(["service: web (dc2)", "node: old-node (dc1)", "builtin/service: db (dc1)"]);
        await tab.Link("all-rights").ClickAsync();

        await tab.Button("Remove old-node (dc1)").ClickAsync();
        await AddAsync("Name of a node", "new-node");
        await tab.Field("Add to templated policies").SelectOptionAsync("builtin/dns");
        await tab.Field("Add to templated policies").SelectOptionAsync("builtin/node");
        await AddAsync("Name for builtin/node", "n2");
        await tab.SaveAsync();

        await tab.Page.ReloadAsync();
        await Assertions.Expect(tab.Page.Locator(".picker .tag")).ToHaveCountAsync(5);
        foreach (string right in (string[])["web (dc2)", "new-node (dc1)", "builtin/service: db (dc1)", "builtin/dns", "builtin/node: n2"])
        {
            await Tab.SeesAsync(tab.Button("Remove " + right));
        }

        async Task AddAsync(string field, string name)
        {
            await tab.Field(field).FillAsync(name);
            await tab.Page.GetByRole(AriaRole.Button, new PageGetByRoleOptions { Name = "Add", Disabled = false }).ClickAsync();
        }
    }

    private async Task<Tab> OpenAsync(string view)
    {
        Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/" + view);
        return tab;
    }

    private async Task<string> CreateAsync(string kind, string body)
    {
        JsonNode created = JsonNode.Parse(await agent.PutAsync("/v1/acl/" + kind, body))!;
        return (string)(created["AccessorID"] ?? created["ID"])!;
    }

    private async Task<JsonNode> ReadAsync(string path) => JsonNode.Parse(await agent.Http.GetStringAsync("/v1/" + path))!;
}
