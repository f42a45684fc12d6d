using Microsoft.Playwright;

[assembly: AssemblyFixture(typeof(K8sConsul.Ui.Tests.Browser))]

namespace K8sConsul.Ui.Tests;

/// <summary>One Chromium for all tests. Each test has a context of its own, with its own storage.</summary>
public sealed class Browser : IAsyncDisposable
{
    private const float TimeoutMs = 30_000;

    private static readonly string[] _flags =
    [
        "--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update",
        "--disable-sync",
    ];

    private readonly SemaphoreSlim _gate = new(1, 1);
    private IPlaywright? _playwright;
    private IBrowser? _browser;

    /// <summary>A page that takes every error of its scripts, and every refusal of the content security policy, for a failure.</summary>
    /// <param name="token">Of who is logged in; null for nobody.</param>
    /// <param name="proxy">The URL of a proxy for all hosts but the agent's. The browser accepts any certificate of those hosts.</param>
    public async Task<Tab> OpenAsync(Uri agent, string? token = null, string? proxy = null)
    {
        IBrowser browser = await BrowserAsync();
        IBrowserContext context = await browser.NewContextAsync(new BrowserNewContextOptions
        {
            BaseURL = agent.ToString(),
            ViewportSize = new ViewportSize { Width = 1280, Height = 800 },
            Locale = "en-GB",
            Proxy = proxy is null ? null : new Microsoft.Playwright.Proxy { Server = proxy, Bypass = agent.Host },
            IgnoreHTTPSErrors = proxy is not null,
            StorageState = token is null ? null : $$$"""{"cookies":[],"origins":[{"origin":"{{{agent.GetLeftPart(UriPartial.Authority)}}}","localStorage":[{"name":"consul:token","value":"{\"AccessorID\":\"\",\"SecretID\":\"{{{token}}}\"}"}]}]}""",
        });
        context.SetDefaultTimeout(TimeoutMs);
        return new Tab(context, await context.NewPageAsync());
    }

    public async ValueTask DisposeAsync()
    {
        if (_browser is not null)
        {
            await _browser.DisposeAsync();
        }

        _playwright?.Dispose();
        _gate.Dispose();
    }

    private async Task<IBrowser> BrowserAsync()
    {
        string program = Testbed.Program("chromium");
        await _gate.WaitAsync();
        try
        {
            Assertions.SetDefaultExpectTimeout(TimeoutMs);
            _playwright ??= await Playwright.CreateAsync();
            return _browser ??= await _playwright.Chromium.LaunchAsync(new BrowserTypeLaunchOptions
            {
                ExecutablePath = program,
                Args = _flags,
                ChromiumSandbox = !Environment.IsPrivilegedProcess, // It refuses to run with its sandbox as root.
            });
        }
        finally
        {
            _gate.Release();
        }
    }
}
