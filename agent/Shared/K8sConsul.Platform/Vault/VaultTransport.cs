using K8sConsul.Outside;

namespace K8sConsul.Vault;

/// <summary>Sends single requests with a given token. Thread-safe.</summary>
internal sealed class VaultTransport : IDisposable
{
    /// <summary>Vault's default limit for a request, and so for a secret.</summary>
    private const int ResponseBytesMax = 32 * 1024 * 1024;

    private const int ErrorLengthMax = 500;

    private readonly VaultOptions _options;
    private readonly Uri _address;
    private readonly OutsideClient _client;

    public VaultTransport(VaultOptions options, TimeProvider time)
    {
        if (!VaultOptions.IsValidAddress(options.Address))
        {
            throw new VaultException("the address of Vault must be a URL such as https://vault.example.com:8200");
        }

        string? socket = VaultOptions.SocketOf(options.Address);
        _options = options;
        _address = new Uri(socket is null ? options.Address : "http://localhost");
        var outside = new OutsideOptions
        {
            UserAgent = options.UserAgent,
            Timeout = options.Timeout,
            ResponseBytesMax = ResponseBytesMax,
            LoadTls = host => VaultTls.Load(options.Tls, options.Files, host),
            Proxy = options.Proxy,
            UnixSocket = socket ?? string.Empty,
        };
        _client = new OutsideClient(outside, time);
    }

    public void Dispose() => _client.Dispose();

    /// <param name="token">Empty for none.</param>
    /// <exception cref="VaultException">There was no response, or its status is not 2xx.</exception>
    public async Task<VaultResponse> SendAsync(VaultRequest request, string token, CancellationToken cancellationToken)
    {
        string what = $"Vault: {request.Method} {request.Path}";
        try
        {
            OutsideResponse received = await _client.SendAsync(CreateRequest(request, token), cancellationToken).ConfigureAwait(false);
            var response = new VaultResponse(received.StatusCode, received.Body);
            return received.IsSuccess
                ? response
                : throw new VaultException(
                    $"{what}: status {response.StatusCode}{Explain(response, request.Credentials.Append(token))}", response.StatusCode);
        }
        catch (OutsideException failure)
        {
            throw new VaultException($"{what}: {failure.Message}");
        }
    }

    private static string Explain(VaultResponse response, IEnumerable<string> secrets)
    {
        if (response.StatusCode == 307)
        {
            return ": the redirect did not lead to the active server, and credentials follow only one redirect";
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

    private OutsideRequest CreateRequest(VaultRequest request, string token) =>
        new(request.Method, OutsideUrl.Join(_address, "v1/" + request.Path, request.Query))
        {
            // Some paths respond with PEM.
            Accept = string.Empty,
            Headers =
            [
                ("X-Vault-Token", token),
                ("X-Vault-Namespace", request.Namespace.Length > 0 ? request.Namespace : _options.Namespace),

                // Vault Agent and Vault Proxy can be set to require this header.
                ("X-Vault-Request", "true"),
            ],
            Body = request.Body is null ? null : OutsideBody.Json(request.Body.ToJsonString()),
            IsRepeatable = request.IsRepeatable,
            CheckActiveServer = _options.CheckActiveServer,
        };
}
