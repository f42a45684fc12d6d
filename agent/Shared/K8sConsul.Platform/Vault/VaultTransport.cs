using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using K8sConsul.Timing;

namespace K8sConsul.Vault;

/// <summary>Sends single requests with a given token. Thread-safe.</summary>
internal sealed class VaultTransport : IDisposable
{
    /// <summary>Vault's default limit for a request, and so for a secret.</summary>
    private const int ResponseBytesMax = 32 * 1024 * 1024;

    private const int ErrorLengthMax = 500;
    private const int ConnectionsMax = 64;

    private readonly VaultOptions _options;
    private readonly TimeProvider _time;
    private readonly Uri _address;
    private readonly HttpClient _http;

    public VaultTransport(VaultOptions options, TimeProvider time)
    {
        _options = options;
        _time = time;
        _address = VaultOptions.IsValidAddress(options.Address)
            ? new Uri(options.Address)
            : throw new VaultException("the address of Vault must be a URL such as https://vault.example.com:8200");
        var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseProxy = false,
            UseCookies = false,
            ConnectCallback = ConnectAsync,
            ConnectTimeout = options.Timeout,
            MaxConnectionsPerServer = ConnectionsMax,

            // A new connection resolves the name and reads the TLS files again.
            PooledConnectionLifetime = TimeSpan.FromMinutes(5),
        };
        _http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan, MaxResponseContentBufferSize = ResponseBytesMax };
    }

    public void Dispose() => _http.Dispose();

    /// <param name="token">Empty for none.</param>
    /// <exception cref="VaultException">There was no response, or its status is not 2xx.</exception>
    public async Task<VaultResponse> SendAsync(VaultRequest request, string token, CancellationToken cancellationToken)
    {
        string what = $"Vault: {request.Method} {request.Path}";
        using HttpRequestMessage message = CreateMessage(request, token);
        using var deadline = new Deadline(_options.Timeout, _time, cancellationToken);
        try
        {
            using HttpResponseMessage received = await _http.SendAsync(message, deadline.Token).ConfigureAwait(false);
            byte[] body = await received.Content.ReadAsByteArrayAsync(deadline.Token).ConfigureAwait(false);
            var response = new VaultResponse((int)received.StatusCode, body);
            return received.IsSuccessStatusCode
                ? response
                : throw new VaultException(
                    $"{what}: status {response.StatusCode}{Explain(response, request.Credentials.Append(token))}", response.StatusCode);
        }
        catch (HttpRequestException failure)
        {
            throw new VaultException($"{what}: {failure.GetBaseException().Message}");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new VaultException($"{what}: no response within {(long)_options.Timeout.TotalSeconds} s");
        }
    }

    private static string Explain(VaultResponse response, IEnumerable<string> secrets)
    {
        if (response.StatusCode is >= 300 and < 400)
        {
            return ": redirects are not followed; use the address of the active Vault server";
        }

        string text = string.Join(' ', response.Json.Texts("errors").Concat(response.Warnings));
        foreach (string secret in secrets.Where(static secret => secret.Length > 0))
        {
            text = text.Replace(secret, "<hidden>", StringComparison.Ordinal);
        }

        // Vault's errors span several lines.
        text = string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
        return text.Length == 0 ? string.Empty : ": " + text[..Math.Min(text.Length, ErrorLengthMax)];
    }

    private static void AddHeader(HttpRequestMessage message, string name, string value)
    {
        if (value.AsSpan().ContainsAnyExceptInRange(' ', '~'))
        {
            throw new VaultException($"the value for {name} contains characters that are not printable ASCII");
        }

        if (value.Length > 0)
        {
            message.Headers.TryAddWithoutValidation(name, value);
        }
    }

    private HttpRequestMessage CreateMessage(VaultRequest request, string token)
    {
        string[] segments = request.Path.TrimStart('/').Split('/');
        if (segments.Any(static segment => segment is "." or ".."))
        {
            throw new VaultException($"the Vault path {request.Path} must not contain . or .. as a segment");
        }

        string path = string.Join('/', segments.Select(Uri.EscapeDataString));
        string query = request.Query.Length > 0 ? "?" + request.Query : string.Empty;
        var message = new HttpRequestMessage(request.Method, $"{_address.AbsoluteUri.TrimEnd('/')}/v1/{path}{query}");
        AddHeader(message, "X-Vault-Token", token);
        AddHeader(message, "X-Vault-Namespace", request.Namespace.Length > 0 ? request.Namespace : _options.Namespace);
        AddHeader(message, "User-Agent", _options.UserAgent);

        // Vault Agent and Vault Proxy can be set to require this header.
        AddHeader(message, "X-Vault-Request", "true");
        if (request.Body is not null)
        {
            message.Content = new StringContent(request.Body.ToJsonString(), Encoding.UTF8, "application/json");
        }

        return message;
    }

    /// <summary>The handler accepts a finished TLS stream, which lets each connection have its own certificates.</summary>
    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        SslClientAuthenticationOptions? tls =
            _address.Scheme == Uri.UriSchemeHttps ? VaultTls.Load(_options.Tls, _options.Files, _address.IdnHost) : null;
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(context.DnsEndPoint, cancellationToken).ConfigureAwait(false);
            var stream = new NetworkStream(socket, ownsSocket: true);
            if (tls is null)
            {
                return stream;
            }

            var secured = new SslStream(stream);
            await secured.AuthenticateAsClientAsync(tls, cancellationToken).ConfigureAwait(false);
            return secured;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
