using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using K8sConsul.Go;

namespace K8sConsul.Contracts.Client.Transport;

/// <summary>Sends requests over .NET's pooled HTTP connections, and reports failures with the texts of Go's client.</summary>
internal sealed class HandlerTransport : IDisposable
{
    private readonly ConsulAddress _address;
    private readonly HttpMessageInvoker _invoker;
    private readonly string _serverName;
    private readonly bool _closeAfterRequest;

    public HandlerTransport(ConsulAddress address, ConsulClientOptions options, ClientTls? tls)
    {
        _address = address;
        _serverName = address.IsTls ? options.TlsServerName : string.Empty;
        var handler = new SocketsHttpHandler
        {
            // Redirects are ConsulClient's: Go follows a PUT with a GET, and .NET does not.
            AllowAutoRedirect = false,
            UseCookies = false,
            UseProxy = options.UseEnvironmentProxy && address.SocketPath is null,
            PooledConnectionLifetime = TimeSpan.FromMinutes(10),
            MeterFactory = options.SkipHttpMetrics ? new DisposedMeters() : null,
        };
        if (handler.UseProxy)
        {
            handler.Proxy = new PasswordlessProxy(HttpClient.DefaultProxy);
        }

        if (options.ConnectTimeout is { } connect && connect > TimeSpan.Zero)
        {
            handler.ConnectTimeout = connect;
        }

        if (options.IdleConnectionTimeout is { } idle && idle > TimeSpan.Zero)
        {
            handler.PooledConnectionIdleTimeout = idle;
        }

        if (options.ConnectionsMax > 0)
        {
            handler.MaxConnectionsPerServer = options.ConnectionsMax;
        }

        _closeAfterRequest = options.CloseAfterRequest;
        if (tls is not null)
        {
            handler.SslOptions = tls.ToOptions(address.Host);
        }

        if (address.SocketPath is { } path)
        {
            handler.ConnectCallback = (_, _) => ValueTask.FromResult<Stream>(ConnectUnix(path));
        }
        else
        {
            Func<string, CancellationToken, Task<IPAddress[]>> resolve = options.ResolveHost ?? NameResolver.Shared.ResolveAsync;
            handler.ConnectCallback = (context, cancellationToken) => ConnectAsync(context.DnsEndPoint, resolve, cancellationToken);
        }

        _invoker = new HttpMessageInvoker(handler);
    }

    public TransportAnswer Send(TransportRequest request)
    {
        using HttpRequestMessage message = ToMessage(request);
        try
        {
            HttpResponseMessage response = _invoker.Send(message, CancellationToken.None);
            return new TransportAnswer((int)response.StatusCode, HeadersOf(response), response.Content.ReadAsStream(), response);
        }
        catch (Exception failure) when (IsOfConnection(failure))
        {
            throw Explain(failure);
        }
    }

    public async ValueTask<TransportAnswer> SendAsync(TransportRequest request, CancellationToken cancellationToken)
    {
        using HttpRequestMessage message = ToMessage(request);
        try
        {
            HttpResponseMessage response = await _invoker.SendAsync(message, cancellationToken).ConfigureAwait(false);
            Stream body = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
            return new TransportAnswer((int)response.StatusCode, HeadersOf(response), body, response);
        }
        catch (Exception failure) when (IsOfConnection(failure))
        {
            throw Explain(failure);
        }
    }

    public void Dispose()
    {
        _invoker.Dispose();
    }

    private HttpRequestMessage ToMessage(TransportRequest request)
    {
        if (_address.SocketPath is null && _address.Authority.Length == 0)
        {
            throw new TransportException("http: no Host in request URL");
        }

        if (_address.Port is null)
        {
            throw new TransportException($"dial tcp: address {_address.PortText}: invalid port");
        }

        string? problem = GoHttp.FindTargetProblem(request.Target);
        foreach (KeyValuePair<string, string> header in request.Headers.All)
        {
            problem ??= GoHttp.FindHeaderProblem(header.Key, header.Value);
        }

        if (problem is not null)
        {
            throw new TransportException(problem);
        }

        // The target is escaped already, and ".." in a key is the agent's to judge.
        var asIs = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        string origin = $"{(_address.IsTls ? "https" : "http")}://{(_address.SocketPath is null ? _address.DialText : _address.Host)}";
        if (!Uri.TryCreate(origin + request.Target, asIs, out Uri? uri))
        {
            throw HostLookup.NoSuchHost(_address.Host);
        }

        var message = new HttpRequestMessage(new HttpMethod(request.Method), uri);
        if (_serverName.Length > 0)
        {
            // SocketsHttpHandler takes the name for SNI, and for the certificate, from this header and from nowhere else.
            message.Headers.Host = _serverName;
        }

        if (_closeAfterRequest)
        {
            message.Headers.ConnectionClose = true;
        }

        foreach (KeyValuePair<string, string> header in request.Headers.All)
        {
            message.Headers.TryAddWithoutValidation(header.Key, header.Value);
        }

        if (request.BodyStream is not null)
        {
            message.Content = new StreamContent(new Undisposed(request.BodyStream));
            message.Headers.TransferEncodingChunked = true;
        }
        else if (request.Body is { } body)
        {
            message.Content = new ReadOnlyMemoryContent(body);
        }

        return message;
    }

    private static HeaderList HeadersOf(HttpResponseMessage response)
    {
        var headers = new HeaderList();
        Copy(response.Headers.NonValidated, headers);
        Copy(response.Content.Headers.NonValidated, headers);
        return headers;
    }

    private static void Copy(HttpHeadersNonValidated source, HeaderList target)
    {
        foreach (KeyValuePair<string, HeaderStringValues> header in source)
        {
            foreach (string value in header.Value)
            {
                target.Add(header.Key, value);
            }
        }
    }

    private static NetworkStream ConnectUnix(string path)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Connect(new UnixDomainSocketEndPoint(path));
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static async ValueTask<Stream> ConnectAsync(
        DnsEndPoint target, Func<string, CancellationToken, Task<IPAddress[]>> resolve, CancellationToken cancellationToken)
    {
        IPAddress[] addresses = IPAddress.TryParse(target.Host, out IPAddress? literal)
            ? [literal]
            : await resolve(target.Host, cancellationToken).ConfigureAwait(false);
        if (addresses.Length == 0)
        {
            throw new SocketException((int)SocketError.HostNotFound);
        }

        Socket socket = await Dialer.ConnectAsync(addresses, target.Port, cancellationToken).ConfigureAwait(false);
        return new NetworkStream(socket, ownsSocket: true);
    }

    /// <summary>A new connection that is reset while .NET looks where it leads fails with the socket's error as it is.</summary>
    /// <remarks>.NET reports its connect timeout as a cancellation, which no caller has asked for.</remarks>
    private static bool IsOfConnection(Exception failure)
    {
        return failure is HttpRequestException or SocketException or OperationCanceledException { InnerException: TimeoutException };
    }

    private TransportException Explain(Exception failure)
    {
        string target = _address.SocketPath is null ? $"tcp {_address.DialText}" : $"unix {_address.SocketPath}";
        string text = (failure as SocketException ?? failure.InnerException) switch
        {
            SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain } =>
                HostLookup.NoSuchHost(_address.Host).Message,
            // .NET knows no such socket error and names another.
            SocketException when _address.SocketPath is { } path && !File.Exists(path) => $"dial {target}: connect: no such file or directory",
            SocketException socket => $"dial {target}: connect: {GoNetError.Reason(socket)}",
            TimeoutException => $"dial {target}: i/o timeout",
            AuthenticationException tls when tls.GetBaseException() is CertificateRefusedException refused => refused.Message,
            AuthenticationException tls => ClientTls.Explain(tls),
            HttpIOException { HttpRequestError: HttpRequestError.ResponseEnded } => "EOF",
            IOException { InnerException: SocketException socket } => $"read {target}: read: {GoNetError.Reason(socket)}",
            // In TLS 1.3 the alert about a client's certificate arrives after the handshake.
            IOException read when read.GetBaseException() is CryptographicException alert => $"remote error: tls: {alert.Message}",
            _ => GoNetError.Reason(failure),
        };
        return new TransportException(text, failure);
    }

    /// <summary>StreamContent disposes its stream; the caller's stays the caller's.</summary>
    private sealed class Undisposed(Stream inner) : ReadOnlyStream
    {
        public override int Read(byte[] buffer, int offset, int count)
        {
            return inner.Read(buffer, offset, count);
        }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            return inner.ReadAsync(buffer, cancellationToken);
        }
    }
}
