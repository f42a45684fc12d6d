using System.Diagnostics;
using Deque.AxeCore.Commons;
using Deque.AxeCore.Playwright;
using Microsoft.Playwright;

namespace K8sConsul.Ui.Tests;

/// <summary>What every view must be, whatever it shows.</summary>
internal static class Views
{
    private const int NarrowWidth = 360;

    /// <summary>The views of which the manual has a picture. Those in the README are taken by hand, of a mesh with traffic.</summary>
    private static readonly string[] _inManual = ["traffic", "no-quorum"];

    private static readonly string[] _serious = ["serious", "critical"];

    /// <summary>The dark theme differs in its colours alone.</summary>
    private static readonly AxeRunOptions _colours = new() { RunOnly = new RunOnlyOptions { Type = "rule", Values = ["color-contrast"] } };

    /// <summary>
    /// No serious finding of axe in either theme, and nothing that a narrow screen would have to be moved for. With K8SCONSUL_RECORD=1 the pictures for
    /// docs/guides/ui.md are taken.
    /// </summary>
    public static async Task JudgeAsync(IPage page, string name)
    {
        await page.EmulateMediaAsync(new PageEmulateMediaOptions { ColorScheme = ColorScheme.Light });
        await AssertAccessibleAsync(page, name);
        await RecordAsync(page, name);
        await SaveForReviewAsync(page, $"{name}-light");
        await page.EmulateMediaAsync(new PageEmulateMediaOptions { ColorScheme = ColorScheme.Dark });
        AssertNothingSerious(name, await page.RunAxe(_colours));
        await SaveForReviewAsync(page, $"{name}-dark");

        PageViewportSizeResult wide = page.ViewportSize!;
        await page.SetViewportSizeAsync(NarrowWidth, wide.Height);
        Assert.True(await page.EvaluateAsync<bool>("document.documentElement.scrollWidth <= innerWidth"), $"{name} is wider than a screen of {NarrowWidth} pixels");
        await SaveForReviewAsync(page, $"{name}-narrow");
        await page.SetViewportSizeAsync(wide.Width, wide.Height);
    }

    /// <summary>No serious finding of axe in the current theme.</summary>
    public static async Task AssertAccessibleAsync(IPage page, string name) => AssertNothingSerious(name, await page.RunAxe());

    private static void AssertNothingSerious(string name, AxeResult result) =>
        Assert.Empty(result.Violations
            .Where(static found => _serious.Contains(found.Impact, StringComparer.Ordinal))
            .SelectMany(found => found.Nodes.Select(node => $"{name}: {found.Id}: {found.Help}: {node.Html}")));

    private static async Task SaveForReviewAsync(IPage page, string name)
    {
        if (Environment.GetEnvironmentVariable("K8SCONSUL_PICTURES") is { Length: > 0 } folder)
        {
            await page.ScreenshotAsync(new PageScreenshotOptions { Path = Path.Combine(folder, name + ".png") });
        }
    }

    private static async Task RecordAsync(IPage page, string name)
    {
        if (Environment.GetEnvironmentVariable("K8SCONSUL_RECORD") != "1" || !_inManual.Contains(name, StringComparer.Ordinal))
        {
            return;
        }

        string picture = Checkout.File($"docs/guides/ui/{name}-light.png");
        await page.ScreenshotAsync(new PageScreenshotOptions { Path = picture });
        using Process smaller = Process.Start("pngquant", ["--force", "--ext=.png", "--strip", "64", picture]);
        await smaller.WaitForExitAsync();
        Assert.Equal(0, smaller.ExitCode);
    }
}
