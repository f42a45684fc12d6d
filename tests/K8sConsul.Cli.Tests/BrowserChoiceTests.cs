using System.Diagnostics;
using K8sConsul.Cli.Commands.Login;

namespace K8sConsul.Cli.Tests;

public sealed class BrowserChoiceTests
{
    private const string Url = "https://login.example.org/auth?a=1&b=2";

    [Theory]
    [InlineData(true, "", null)]
    [InlineData(true, "DISPLAY", "xdg-open")]
    [InlineData(true, "BROWSER", "chosen")]
    [InlineData(false, "BROWSER", "chosen")]
    [InlineData(false, "", Url)]
    public void The_browser_is_the_user_s_or_the_desktop_s(bool isLinux, string variable, string? expected)
    {
        ProcessStartInfo? start = BrowserLogin.BrowserStart(new Uri(Url), name => name == variable ? "chosen" : null, isLinux);

        Assert.Equal(expected, start?.FileName);
        Assert.Equal(expected == Url, start is { UseShellExecute: true });
    }
}
