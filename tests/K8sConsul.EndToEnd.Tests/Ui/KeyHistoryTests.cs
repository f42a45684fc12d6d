using System.Text.Json.Nodes;
using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

[FullTier(Part.Integrations)]
public sealed class KeyHistoryTests(Browser browser, DemoAgent agent)
{
    [Fact]
    public async Task Versions_are_compared_and_a_rollback_restores_a_large_value_with_its_flags()
    {
        string padding = string.Concat(Enumerable.Repeat("unchanged\n", 50_000));
        await agent.PutAsync("/v1/kv/versions/port?flags=18446744073709551615", "one\n" + padding);
        await agent.PutAsync("/v1/kv-retention/versions/", "{}");
        await agent.PutAsync("/v1/kv/versions/port", "two\n" + padding);
        await agent.PutAsync("/v1/kv/versions/port", "three\n" + padding);
        await using Tab tab = await OpenAsync("versions/port/history");
        ILocator versions = tab.Page.GetByRole(AriaRole.Listitem);
        await Assertions.Expect(versions).ToContainTextAsync(["by the token \"Initial Management", "Written", "before the first"]);

        await tab.Button("Difference").First.ClickAsync();
        await tab.SeesDifferenceAsync(removed: ["two"], added: ["three"]);
        await tab.Page.GetByLabel("Compare with").SelectOptionAsync(new SelectOptionValue { Label = await LabelOfAsync(versions.Last) });
        await tab.SeesDifferenceAsync(removed: ["one"], added: ["three"]);
        await Views.JudgeAsync(tab.Page, "history");
        await tab.Button("Difference").First.ClickAsync();

        await tab.Button("Roll back to this").Last.ClickAsync();
        await tab.SeesDifferenceAsync(removed: ["three"], added: ["one"]);
        await tab.Button("Roll back 1 key").ClickAsync();
        await Assertions.Expect(versions).ToHaveCountAsync(4);
        Assert.Equal("one\n" + padding, await ValueAsync("versions/port"));
        Assert.Equal(ulong.MaxValue, (ulong)JsonNode.Parse(await agent.Http.GetStringAsync("/v1/kv/versions/port"))![0]!["Flags"]!);

        await tab.Button("Purge history").ClickAsync();
        await tab.Page.GetByRole(AriaRole.Dialog).GetByText("Purge history", new LocatorGetByTextOptions { Exact = true }).ClickAsync();
        await Tab.SeesAsync(tab.Page.GetByText("Earlier versions purged"));
        await Assertions.Expect(tab.Button("Roll back to this")).ToHaveCountAsync(0);

        static async Task<string> LabelOfAsync(ILocator version) =>
            "index " + (await version.Locator("small").InnerTextAsync()).Split(' ')[1];
    }

    [Fact]
    public async Task A_folder_is_rolled_back_whole_and_not_over_a_change_that_the_user_has_not_seen()
    {
        await agent.PutAsync("/v1/kv-retention/release/", "{}");
        await agent.PutAsync("/v1/kv/release/changed", "good");
        await agent.PutAsync("/v1/kv/release/deleted", "kept");
        await agent.PutAsync("/v1/txn", """
            [{"KV":{"Verb":"set","Key":"release/changed","Value":"YmFk"}},{"KV":{"Verb":"delete","Key":"release/deleted"}},
             {"KV":{"Verb":"set","Key":"release/added","Value":"YmFk"}}]
            """);
        await using Tab tab = await OpenAsync("release/?tab=history");
        ILocator toLastGood = tab.Page.GetByRole(AriaRole.Listitem)
            .Filter(new LocatorFilterOptions { HasText = "release/deleted" }).Last.GetByText("Roll back folder to this");
        await toLastGood.ClickAsync();
        await Assertions.Expect(tab.Page.Locator("summary"))
            .ToHaveTextAsync(["release/added is deleted", "release/changed is changed", "release/deleted is created again"]);

        await agent.PutAsync("/v1/kv/release/changed", "unseen");
        await tab.Button("Roll back 3 keys").ClickAsync();
        await Tab.SeesAsync(tab.Page.GetByText("The rollback failed: somebody else has changed release/changed."));
        Assert.Equal("bad", await ValueAsync("release/added"));

        await tab.Button("Cancel").ClickAsync();
        await toLastGood.ClickAsync();
        await tab.Button("Roll back 3 keys").ClickAsync();
        await Tab.SeesAsync(tab.Page.GetByText("Rolled back."));
        Assert.Equal("""["release/changed","release/deleted"]""", await agent.Http.GetStringAsync("/v1/kv/release/?keys"));
        Assert.Equal(("good", "kept"), (await ValueAsync("release/changed"), await ValueAsync("release/deleted")));
    }

    [Fact]
    public async Task The_first_recorded_change_of_a_folder_is_rolled_back()
    {
        await agent.PutAsync("/v1/kv/first/port", "good");
        await agent.PutAsync("/v1/kv-retention/first/", "{}");
        await agent.PutAsync("/v1/kv/first/port", "bad");
        await using Tab tab = await OpenAsync("first/?tab=history");
        await tab.Button("Roll back folder to this").ClickAsync();
        await tab.Button("Roll back 1 key").ClickAsync();
        await Tab.SeesAsync(tab.Page.GetByText("Rolled back."));
        Assert.Equal("good", await ValueAsync("first/port"));
    }

    [Fact]
    public async Task A_deleted_key_is_listed_and_restored_with_its_TTL()
    {
        await agent.PutAsync("/v1/kv-retention/bin/", "{}");
        await agent.PutAsync("/v1/kv/bin/present", "here");
        await agent.PutAsync("/v1/kv-ttl/bin/sub/gone?ttl=2h", "missed");
        (await agent.Http.DeleteAsync("/v1/kv/bin/sub/?recurse")).Dispose();
        await using Tab tab = await OpenAsync("bin/");
        await tab.Link("Deleted keys").ClickAsync();
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Listitem).GetByRole(AriaRole.Link)).ToHaveTextAsync(["bin/sub/gone"]);

        await tab.Button("Restore").ClickAsync();
        await tab.Button("Roll back 1 key").ClickAsync();
        await Tab.SeesAsync(tab.Page.GetByText("No deleted key is recorded."));
        Assert.Equal("missed", await ValueAsync("bin/sub/gone"));
        Assert.Contains("2h0m0s", await agent.Http.GetStringAsync("/v1/kv-ttl/bin/sub/gone"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_locked_key_is_not_rolled_back()
    {
        await agent.PutAsync("/v1/kv-retention/held/", "{}");
        await agent.PutAsync("/v1/kv/held/leader", "nobody");
        string session = await agent.PutAsync("/v1/session/create", """{"Node":"worker-2","NodeChecks":[]}""");
        await agent.PutAsync($"/v1/kv/held/leader?acquire={JsonNode.Parse(session)!["ID"]}", "worker-2");
        await using Tab tab = await OpenAsync("held/leader/history");
        await tab.Button("Roll back to this").ClickAsync();
        await Tab.SeesAsync(tab.Page.GetByText("A session has locked held/leader."));
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button).First).ToBeDisabledAsync();
    }

    [Fact]
    public async Task A_folder_is_not_rolled_back_beyond_the_history_of_one_of_its_keys()
    {
        await agent.PutAsync("/v1/kv-retention/gap/", """{"Versions":1}""");
        await agent.PutAsync("/v1/kv/gap/a", "1");
        await agent.PutAsync("/v1/kv/gap/mark", "1");
        await agent.PutAsync("/v1/kv/gap/a", "2");
        await agent.PutAsync("/v1/kv/gap/a", "3");
        await using Tab tab = await OpenAsync("gap/?tab=history");
        await RollBackFolderToAsync(tab, "gap/mark");
        await Tab.SeesAsync(tab.Page.GetByText("The history of gap/a does not reach back"));
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button).First).ToBeDisabledAsync();
    }

    [Fact]
    public async Task A_large_change_is_found_by_its_message_and_undone_in_several_transactions_beside_a_lock()
    {
        await agent.PutAsync("/v1/kv-retention/wide/", "{}");
        string session = await agent.PutAsync("/v1/session/create", """{"Node":"worker-2","NodeChecks":[]}""");
        foreach (int[] some in Enumerable.Range(0, 130).Chunk(100))
        {
            IEnumerable<string> writes = some.Select(static i => $$$"""{"KV":{"Verb":"set","Key":"wide/k{{{i}}}"}}""");
            await agent.PutAsync("/v1/txn?message=deploy+c0ffee&change-id=1", $"[{string.Join(',', writes)}]");
        }

        await agent.PutAsync($"/v1/kv/wide/k0?acquire={JsonNode.Parse(session)!["ID"]}", "worker-2");
        await agent.PutAsync("/v1/kv/wide/later", "1");
        await using Tab tab = await OpenAsync("wide/?tab=history");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Listitem)).ToHaveCountAsync(7);
        await Views.JudgeAsync(tab.Page, "folder history");
        await tab.Page.GetByRole(AriaRole.Searchbox).FillAsync("c0ffee");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Listitem)).ToHaveCountAsync(5);
        await Tab.SeesAsync(tab.Link("Show all 130 keys of this change"));

        await tab.Button("Undo this change").ClickAsync();
        await Tab.SeesAsync(tab.Page.GetByText("Locks and the keys of sessions stay as they are: wide/k0."));
        await Assertions.Expect(tab.Button("Roll back 129 keys")).ToBeDisabledAsync();
        await tab.Field("Allow 2 transactions").CheckAsync();
        await tab.Button("Roll back 129 keys").ClickAsync();
        await Tab.SeesAsync(tab.Page.GetByText("Rolled back."));
        Assert.Equal("""["wide/k0","wide/later"]""", await agent.Http.GetStringAsync("/v1/kv/wide/?keys"));
        Assert.Contains("Undo deploy c0ffee", await agent.Http.GetStringAsync("/v1/kv-history/wide/k1"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rollback_of_more_bytes_than_a_transaction_takes_asks_first()
    {
        await agent.PutAsync("/v1/kv-retention/heavy/", "{}");
        await agent.PutAsync("/v1/kv/heavy/a", new string('x', 300_000));
        await agent.PutAsync("/v1/kv/heavy/b", new string('x', 300_000));
        await agent.PutAsync("/v1/kv/heavy/a", "1");
        await agent.PutAsync("/v1/kv/heavy/b", "1");
        await using Tab tab = await OpenAsync("heavy/?tab=history");
        await RollBackFolderToAsync(tab, "heavy/b");
        await Tab.SeesAsync(tab.Page.GetByText("too large for one transaction"));
        await Assertions.Expect(tab.Button("Roll back 2 keys")).ToBeDisabledAsync();
    }

    [Fact]
    public async Task A_time_before_the_history_is_refused()
    {
        await agent.PutAsync("/v1/kv-retention/timed/", "{}");
        await agent.PutAsync("/v1/kv/timed/a", "1");
        await using Tab tab = await OpenAsync("timed/?tab=history");
        await tab.Button("Roll back to a time").ClickAsync();
        await tab.Field("Time, in your time zone").FillAsync("2020-01-01T00:00");
        await tab.Button("Show the difference").ClickAsync();
        await Tab.SeesAsync(tab.Page.GetByText("The history does not reach back that far for all keys."));
    }

    [Fact]
    public async Task The_list_of_keys_shows_age_author_lock_and_expiry()
    {
        await agent.PutAsync("/v1/kv-retention/listed/", "{}");
        string session = await agent.PutAsync("/v1/session/create", """{"Node":"worker-2","NodeChecks":[]}""");
        await agent.PutAsync("/v1/kv-ttl/listed/banner?ttl=5h", "1");
        await agent.PutAsync($"/v1/kv/listed/leader?acquire={JsonNode.Parse(session)!["ID"]}", "1");
        await agent.PutAsync("/v1/kv/listed/port?message=c0ffee", "1");
        await using Tab tab = await OpenAsync("listed/");
        ILocator rows = tab.Page.GetByRole(AriaRole.Listitem);
        await Assertions.Expect(rows).ToContainTextAsync(["expires in 5 hours", "locked", "c0ffee"]);
        await Assertions.Expect(rows.Last).ToContainTextAsync("by the token \"Initial Management");
        await Assertions.Expect(rows.Last.Locator("time")).ToHaveCountAsync(1);
        await Views.JudgeAsync(tab.Page, "keys with details");
    }

    [Fact]
    public async Task A_key_without_history_says_how_to_turn_it_on()
    {
        await using Tab tab = await OpenAsync("config/search/shards/history");
        await Tab.SeesAsync(tab.Page.GetByText("consul kv retention set config/search/"));
    }

    /// <summary>Opens the rollback to the oldest listed version of the key.</summary>
    private static Task RollBackFolderToAsync(Tab tab, string key) => tab.Page.GetByRole(AriaRole.Listitem)
        .Filter(new LocatorFilterOptions { HasText = key }).Last.GetByText("Roll back folder to this").ClickAsync();

    private async Task<Tab> OpenAsync(string view)
    {
        Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/kv/" + view);
        return tab;
    }

    private Task<string> ValueAsync(string key) => agent.Http.GetStringAsync($"/v1/kv/{key}?raw");
}
