using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

[FullTier(Part.Integrations)]
public sealed class UnsavedEditTests(Browser browser, DemoAgent agent)
{
    [Theory]
    [InlineData("kv/config/search/", "shards", "Value")]
    [InlineData("kv/config/", "Create", "Value")]
    [InlineData("acls/roles", "on-call", "Description")]
    public async Task Every_way_out_of_an_edited_form_asks_first(string list, string link, string label)
    {
        await using Tab tab = await browser.OpenAsync(agent.Address, DemoAgent.Manager);
        await tab.Page.GotoAsync("/ui/dc1/" + list);
        await tab.Link(link).ClickAsync();
        await tab.Field(label).FillAsync("unsaved");
        string address = tab.Page.Url;

        Func<Task>[] waysOut =
        [
            () => tab.Link("Nodes").ClickAsync(),
            () => tab.Button("Log out").ClickAsync(),
            () => tab.Page.EvaluateAsync("location.reload()"),

            // Back has already happened when the UI asks, so there is a second event when it is undone.
            () => tab.Page.EvaluateAsync("new Promise(done => { let n = 0; onpopstate = () => ++n === 2 && done(); history.back(); })"),
        ];
        foreach (Func<Task> leave in waysOut)
        {
            await AnswerAsync(tab, leave, discard: false);
            await Assertions.Expect(tab.Page).ToHaveURLAsync(address);
            Assert.Equal("unsaved", await tab.Field(label).EvaluateAsync<string>("field => field.value ?? field.textContent"));
        }

        await AnswerAsync(tab, () => tab.Page.EvaluateAsync("history.back()"), discard: true);
        await Assertions.Expect(tab.Field(label)).ToHaveCountAsync(0);
        await Tab.SeesAsync(tab.Link(link));
    }

    [Fact]
    public async Task Logging_in_keeps_the_edit_and_saving_needs_no_question()
    {
        await using Tab tab = await browser.OpenAsync(agent.Address);
        await tab.Page.GotoAsync("/ui/dc1/kv/unsaved/create");
        await tab.Page.GetByLabel("Name").FillAsync("kept");
        await tab.Field("Value").FillAsync("typed before the login");
        await tab.Button("Log in").ClickAsync();
        await tab.Field("Secret ID of your token").FillAsync(DemoAgent.Manager);
        await tab.Page.Keyboard.PressAsync("Enter");
        await Tab.SeesAsync(tab.Button("Log out"));

        // Playwright dismisses a question that nobody listens for, and the view would stay.
        await tab.Button("Create").ClickAsync();
        await tab.Link("kept").ClickAsync();
        await Assertions.Expect(tab.Field("Value")).ToHaveTextAsync("typed before the login");
        await tab.Field("Value").FillAsync("changed");
        await tab.SaveKeyAsync();
        await tab.Link("Nodes").ClickAsync();
        await Tab.SeesAsync(tab.Heading("Nodes"));
    }

    private static async Task AnswerAsync(Tab tab, Func<Task> leave, bool discard)
    {
        var asked = new TaskCompletionSource<IDialog>(TaskCreationOptions.RunContinuationsAsynchronously);
        tab.Page.Dialog += OnDialog;
        Task leaving = leave();
        IDialog dialog = await asked.Task.InTimeAsync();
        await (discard ? dialog.AcceptAsync() : dialog.DismissAsync());
        await leaving.InTimeAsync();
        tab.Page.Dialog -= OnDialog;

        void OnDialog(object? sender, IDialog question) => asked.TrySetResult(question);
    }
}
