using System.Net;
using System.Net.Sockets;
using K8sConsul.Api;
using K8sConsul.Api.Tokens;
using K8sConsul.Go;
using K8sConsul.Listening;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace K8sConsul.Cli.Commands.Login;

/// <summary>Waits for the browser, which an OIDC provider sends back to this machine with the result of a login.</summary>
internal sealed class OidcCallbackListener : IHttpApplication<IFeatureCollection>, IAsyncDisposable
{
    public const string Path = "/oidc/callback";

    private const string LocalHost = "localhost";
    private const int ConnectionsMax = 32;

    private readonly TaskCompletionSource<ApiQuery> _callback = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly KestrelServer _server;
    private readonly string _state;

    private OidcCallbackListener(KestrelServer server, string state)
    {
        _server = server;
        _state = state;
    }

    /// <summary>The query of the first request that has the login's state.</summary>
    public Task<ApiQuery> Callback => _callback.Task;

    /// <param name="address"><c>localhost</c> or an IP address, with a port.</param>
    /// <param name="state">Identifies the login. Any web page can send the browser here, so other requests are ignored.</param>
    /// <exception cref="CommandFailedException">The address is invalid or in use.</exception>
    public static async Task<OidcCallbackListener> StartAsync(string address, string state, TimeProvider time)
    {
        var server = new KestrelServer(
            Options.Create(OptionsFor(address)),
            new KestrelTransport(time, NullLogger.Instance),
            NullLoggerFactory.Instance);
        var listener = new OidcCallbackListener(server, state);
        try
        {
            await server.StartAsync(listener, CancellationToken.None).ConfigureAwait(false);
            return listener;
        }
        catch (Exception failure) when (failure is IOException or SocketException)
        {
            server.Dispose();
            throw new CommandFailedException($"Error listening on {address}: {failure.GetBaseException().Message}", failure);
        }
    }

    /// <summary>Gives the response a second to reach the browser.</summary>
    public async ValueTask DisposeAsync()
    {
        await _server.StopWithinAsync(TimeSpan.FromSeconds(1)).ConfigureAwait(false);
        _server.Dispose();
    }

    public IFeatureCollection CreateContext(IFeatureCollection contextFeatures) => contextFeatures;

    public async Task ProcessRequestAsync(IFeatureCollection context)
    {
        var request = context.GetRequiredFeature<IHttpRequestFeature>();
        var response = context.GetRequiredFeature<IHttpResponseFeature>();
        ApiQuery? query = request is { Method: "GET", Path: Path } ? ApiQuery.Parse(request.QueryString.TrimStart('?')) : null;
        if (query is null || !Secrets.Match(query["state"], _state))
        {
            response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        _callback.TrySetResult(query);
        byte[] text = "You can close this page. Your terminal shows the result of the login.\n"u8.ToArray();
        response.Headers.ContentType = "text/plain; charset=utf-8";
        response.Headers.ContentLength = text.Length;
        await context.GetRequiredFeature<IHttpResponseBodyFeature>().Writer.WriteAsync(text).ConfigureAwait(false);
    }

    public void DisposeContext(IFeatureCollection context, Exception? exception)
    {
        // The features belong to the connection.
    }

    private static KestrelServerOptions OptionsFor(string address)
    {
        bool isLocalHost = address.StartsWith(LocalHost + ":", StringComparison.Ordinal);
        string numeric = isLocalHost ? IPAddress.Loopback + address[LocalHost.Length..] : address;
        if (!IPEndPoint.TryParse(numeric, out IPEndPoint? endPoint) || endPoint.Port == 0)
        {
            throw new CommandFailedException($"{GoText.Quote(address)} is not localhost or an IP address with a port");
        }

        var options = new KestrelServerOptions { AddServerHeader = false };
        options.Limits.MaxConcurrentConnections = ConnectionsMax;
        options.Limits.MaxRequestBodySize = 0;
        if (isLocalHost)
        {
            // A browser may resolve the name to IPv4 or to IPv6.
            options.ListenLocalhost(endPoint.Port, static listen => listen.Protocols = HttpProtocols.Http1);
        }
        else
        {
            options.Listen(endPoint, static listen => listen.Protocols = HttpProtocols.Http1);
        }

        return options;
    }
}
