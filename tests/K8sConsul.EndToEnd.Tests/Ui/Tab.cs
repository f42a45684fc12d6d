using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

/// <summary>A page in the browser, with what its console said.</summary>
public sealed class Tab : IAsyncDisposable
{
    private readonly IBrowserContext _context;
    private readonly List<string> _errors = [];

    public Tab(IBrowserContext context, IPage page)
    {
        _context = context;
        Page = page;
        page.PageError += (_, error) => _errors.Add(error);
        page.Console += (_, message) =>
        {
            // The browser also writes a line for each answer that is an error, which tests bring about.
            if (message.Type == "error" && !message.Text.StartsWith("Failed to load resource", StringComparison.Ordinal))
            {
                _errors.Add(message.Text);
            }
        };
    }

    public IPage Page { get; }

    public ILocator Heading(string text) => Page.GetByRole(AriaRole.Heading, new PageGetByRoleOptions { Name = text, Exact = true });

    public ILocator Button(string name) => Page.GetByRole(AriaRole.Button, new PageGetByRoleOptions { Name = name });

    public ILocator Link(string name) => Page.GetByRole(AriaRole.Link, new PageGetByRoleOptions { Name = name, Exact = true });

    public ILocator Field(string label) => Page.GetByLabel(label, new PageGetByLabelOptions { Exact = true });

    public async Task SaveAsync()
    {
        await Button("Save").ClickAsync();
        await SeesAsync(Page.GetByText("Saved.", new PageGetByTextOptions { Exact = true }));
    }

    /// <summary>A key is saved in two steps, with its difference between them.</summary>
    public async Task SaveKeyAsync()
    {
        await Button("Save").ClickAsync();
        await Button("Save changes").ClickAsync();
        await SeesAsync(Page.GetByText("Saved.", new PageGetByTextOptions { Exact = true }));
    }

    /// <summary>Waits until the differences on the page have exactly these lines.</summary>
    public async Task SeesDifferenceAsync(string[] removed, string[] added)
    {
        await Assertions.Expect(Page.Locator(".cm-deletedLine")).ToHaveTextAsync(removed);
        await Assertions.Expect(Page.Locator(".cm-changedLine")).ToHaveTextAsync(added);
    }

    public async Task PressAsync(params string[] keys)
    {
        foreach (string key in keys)
        {
            await Page.Keyboard.PressAsync(key);
        }
    }

    public static Task SeesAsync(ILocator what) => Assertions.Expect(what).ToBeVisibleAsync();

    public async ValueTask DisposeAsync()
    {
        await _context.DisposeAsync();
        Assert.Empty(_errors);
    }
}
