using System.ComponentModel;
using System.Diagnostics;
using K8sConsul.Api;
using K8sConsul.Go;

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
        OidcCallbackListener listener = await OidcCallbackListener.StartAsync(listenAddress, state).ConfigureAwait(false);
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

    private static string CodeIn(ApiQuery callback)
    {
        if (callback["code"] is { Length: > 0 } code)
        {
            return code;
        }

        string reason = $"{callback["error"]} {callback["error_description"]}".Trim();
        throw new CommandFailedException($"Error logging in: the provider refused the login: {GoText.Quote(reason)}");
    }

    /// <summary>Without a graphical session the user opens the URL, because <c>xdg-open</c> would start a text browser.</summary>
    private void OpenBrowser(Uri url)
    {
        bool hasDisplay = terminal.Environment("DISPLAY") is { Length: > 0 } || terminal.Environment("WAYLAND_DISPLAY") is { Length: > 0 };
        string? program = hasDisplay ? "xdg-open" : null;
        if (terminal.Environment("BROWSER") is { Length: > 0 } chosen)
        {
            program = chosen;
        }

        if (program is null)
        {
            return;
        }

        try
        {
            // The browser may outlive this command.
            using Process? browser = Process.Start(program, [url.AbsoluteUri]);
        }
        catch (Win32Exception)
        {
            terminal.Hint($"{GoText.Quote(program)} could not be started. Open the URL yourself.");
        }
    }
}
