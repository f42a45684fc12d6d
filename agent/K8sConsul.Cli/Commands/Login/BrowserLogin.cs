using System.ComponentModel;
using System.Diagnostics;
using K8sConsul.Api;
using K8sConsul.Go;
using K8sConsul.Posix;

namespace K8sConsul.Cli.Commands.Login;

/// <summary>The part of an OIDC login that happens in the user's browser.</summary>
internal sealed class BrowserLogin(Terminal terminal, string listenAddress)
{
    /// <summary>The servers forget a login after this time.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    public string RedirectUri => $"http://{listenAddress}{OidcCallbackListener.Path}";

    /// <summary>Opens the provider's page, and waits until the provider sends the browser back.</summary>
    /// <exception cref="CommandFailedException">The provider refused the login, or the user did not complete it.</exception>
    public async Task<(string State, string Code)> RunAsync(string authUrl)
    {
        // The URL becomes the argument of a program that would also open files.
        if (!Uri.TryCreate(authUrl, UriKind.Absolute, out Uri? url) || url.Scheme is not ("http" or "https"))
        {
            throw new CommandFailedException("Error logging in: the agent's AuthURL is not an HTTP or HTTPS URL");
        }

        string state = ApiQuery.Parse(url.Query.TrimStart('?'))?["state"] ?? string.Empty;
        OidcCallbackListener listener = await OidcCallbackListener.StartAsync(listenAddress, state, terminal.Clock).ConfigureAwait(false);
        await using (listener.ConfigureAwait(false))
        {
            terminal.ErrorLines($"Complete the login in your browser:\n{url.AbsoluteUri}");
            OpenBrowser(url);
            try
            {
                return (state, CodeIn(await listener.Callback.WaitAsync(Timeout, terminal.Clock).ConfigureAwait(false)));
            }
            catch (TimeoutException late)
            {
                throw new CommandFailedException($"Error logging in: it was not completed within {GoDuration.Format(Timeout)}", late);
            }
        }
    }

    /// <returns>Null on Linux without a graphical session, where <c>xdg-open</c> would start a text browser.</returns>
    internal static ProcessStartInfo? BrowserStart(Uri url, Func<string, string?> environment, bool isLinux)
    {
        if (environment("BROWSER") is { Length: > 0 } chosen)
        {
            return new ProcessStartInfo(chosen, [url.AbsoluteUri]);
        }

        if (!isLinux)
        {
            return new ProcessStartInfo(url.AbsoluteUri) { UseShellExecute = true };
        }

        bool hasDisplay = environment("DISPLAY") is { Length: > 0 } || environment("WAYLAND_DISPLAY") is { Length: > 0 };
        return hasDisplay ? new ProcessStartInfo("xdg-open", [url.AbsoluteUri]) : null;
    }

    private static string CodeIn(ApiQuery callback)
    {
        if (callback["code"] is { Length: > 0 } code)
        {
            return code;
        }

        string reason = $"{callback["error"]} {callback["error_description"]}".Trim();
        throw new CommandFailedException($"Error logging in: the provider refused the login: {GoText.Quote(reason)}");
    }

    private void OpenBrowser(Uri url)
    {
        if (BrowserStart(url, terminal.Environment, HostSystem.UsesLinuxCalls) is not { } start)
        {
            return;
        }

        try
        {
            // The browser may outlive this command.
            using Process? browser = Process.Start(start);
        }
        catch (Win32Exception)
        {
            string program = start.UseShellExecute ? "The browser" : GoText.Quote(start.FileName);
            terminal.Hint($"{program} could not be started. Open the URL yourself.");
        }
    }
}
