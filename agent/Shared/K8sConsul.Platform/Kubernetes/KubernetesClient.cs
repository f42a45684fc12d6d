using System.Net.Http.Headers;
using System.Net.Security;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;
using K8sConsul.Kubernetes.Access;
using K8sConsul.Kubernetes.Resources;
using K8sConsul.Timing;

namespace K8sConsul.Kubernetes;

/// <summary>Asks one API server.</summary>
public sealed partial class KubernetesClient : IDisposable
{
    /// <summary>A page of 500 pods with all that clusters hang on them is a few megabytes.</summary>
    private const int AnswerBytesMax = 64 * 1024 * 1024;

    private const int PageSize = 500;

    /// <summary>The server itself gives up after a minute.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(70);

    /// <summary>For watches, which use HTTP/2.</summary>
    private static readonly TimeSpan s_pingInterval = TimeSpan.FromSeconds(10);

    private readonly Uri _root;
    private readonly ClusterAccess _access;
    private readonly TimeProvider _time;
    private readonly HttpClient _http;
    private readonly LongWork _disk = new();

    public KubernetesClient(ClusterAccess access, TimeProvider time)
    {
        // Some servers live below a path, which a relative address would replace where no slash ends it.
        _root = new Uri(access.Server.AbsoluteUri.TrimEnd('/') + "/");
        _access = access;
        _time = time;
        _http = new HttpClient(Handler(access))
        {
            BaseAddress = _root,
            Timeout = Timeout.InfiniteTimeSpan,
            MaxResponseContentBufferSize = AnswerBytesMax,
        };
        _http.DefaultRequestHeaders.UserAgent.Add(new ProductInfoHeaderValue("k8sconsul", null));
        _http.DefaultRequestHeaders.Accept.Add(new MediaTypeWithQualityHeaderValue("application/json"));
    }

    /// <summary>All pods of a namespace that the selectors let through.</summary>
    /// <param name="labelSelector">Such as <c>app=consul,component in (server)</c>; empty for all.</param>
    /// <param name="fieldSelector">Such as <c>spec.nodeName=n1</c>; empty for all.</param>
    /// <exception cref="KubernetesException">No answer, or a refusal.</exception>
    public async Task<IReadOnlyList<Pod>> ListPodsAsync(string space, string labelSelector, string fieldSelector, CancellationToken cancellationToken)
    {
        List<Pod> pods = [];
        string path = $"api/v1/namespaces/{Uri.EscapeDataString(space)}/pods?limit={PageSize}"
            + $"&labelSelector={Uri.EscapeDataString(labelSelector)}&fieldSelector={Uri.EscapeDataString(fieldSelector)}";
        string? next = null;
        do
        {
            string page = next is null ? path : $"{path}&continue={Uri.EscapeDataString(next)}";
            ResourceList<Pod> list = await GetAsync(page, ResourceJson.Default.ResourceListPod, cancellationToken).ConfigureAwait(false);
            pods.AddRange(list.Items);
            next = list.Metadata.Continue;
        }
        while (!string.IsNullOrEmpty(next));

        return pods;
    }

    /// <exception cref="KubernetesException">No answer, a refusal, or no such Secret.</exception>
    public Task<Secret> GetSecretAsync(string space, string name, CancellationToken cancellationToken)
    {
        string path = $"api/v1/namespaces/{Uri.EscapeDataString(space)}/secrets/{Uri.EscapeDataString(name)}";
        return GetAsync(path, ResourceJson.Default.Secret, cancellationToken);
    }

    public void Dispose()
    {
        _http.Dispose();
    }

    private static SocketsHttpHandler Handler(ClusterAccess access)
    {
        SslClientAuthenticationOptions tls = access switch
        {
            { SkipVerify: true } => TrustedAuthorities.UnverifiedClientOptions(),
            { Authorities: { } first, AuthorityFile.Length: > 0 } => new ClusterAuthorities(access.AuthorityFile, first).ClientOptions(),
            { Authorities: { } authorities } => new TrustedAuthorities(authorities).ClientOptions(),
            _ => TrustedAuthorities.SystemRoots.ClientOptions(),
        };
        tls.ClientCertificateContext = access.ClientCertificate;

        // The way to the API server is never by a proxy that the environment names for the world outside.
        return new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            SslOptions = tls,
            ConnectCallback = Dialer.ConnectHttpAsync,
            KeepAlivePingDelay = s_pingInterval,
            KeepAlivePingTimeout = s_pingInterval,
        };
    }

    private static async Task RequireSuccessAsync(HttpResponseMessage answer, CancellationToken cancellationToken)
    {
        if (!answer.IsSuccessStatusCode)
        {
            await answer.Content.LoadIntoBufferAsync(AnswerBytesMax, cancellationToken).ConfigureAwait(false);
            byte[] body = await answer.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false);
            throw new HttpRequestException($"{(int)answer.StatusCode}: {Reason(answer, body)}");
        }
    }

    private Task<T> GetAsync<T>(string path, JsonTypeInfo<T> type, CancellationToken cancellationToken)
    {
        return CallAsync(path, ReadAsync, cancellationToken);

        async Task<T> ReadAsync(HttpRequestMessage request)
        {
            using var deadline = new Deadline(s_timeout, _time, cancellationToken);
            using HttpResponseMessage answer = await _http.SendAsync(request, deadline.Token).ConfigureAwait(false);
            await RequireSuccessAsync(answer, cancellationToken).ConfigureAwait(false);
            byte[] body = await answer.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false);
            return JsonSerializer.Deserialize(body, type) ?? throw new JsonException("null");
        }
    }

    /// <summary>Makes a GET request with the credentials, and turns each failure into a <see cref="KubernetesException"/>.</summary>
    private async Task<T> CallAsync<T>(string path, Func<HttpRequestMessage, Task<T>> send, CancellationToken cancellationToken)
    {
        string call = $"GET {new Uri(_root, path).GetLeftPart(UriPartial.Path)}";
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, path);

            // The handler takes the name that the certificate must have from this header and from nowhere else.
            request.Headers.Host = _access.ServerName.Length > 0 ? _access.ServerName : null;
            string token = _access.TokenFile.Length > 0
                ? (await _disk.QueueAsync(() => File.ReadAllText(_access.TokenFile), cancellationToken).ConfigureAwait(false)).Trim()
                : _access.Token;
            if (token.Length > 0)
            {
                request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
            }

            return await send(request).ConfigureAwait(false);
        }
        catch (OperationCanceledException late) when (!cancellationToken.IsCancellationRequested)
        {
            throw new KubernetesException($"{call}: no answer in {s_timeout.TotalSeconds} seconds", late);
        }
        catch (HttpRequestException failure) when (failure.HttpRequestError == HttpRequestError.SecureConnectionError)
        {
            throw new KubernetesException($"{call}: TLS handshake failed: {GoNetError.Reason(failure)}", failure);
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException)
        {
            throw new KubernetesException($"{call}: {GoNetError.Reason(failure)}", failure);
        }
        catch (Exception failure) when (failure is UnauthorizedAccessException or JsonException)
        {
            throw new KubernetesException($"{call}: {failure.Message}", failure);
        }
    }

    /// <summary>The server's own sentence, such as who may not list what; of a proxy in between, only what the status is called.</summary>
    private static string Reason(HttpResponseMessage answer, byte[] body)
    {
        try
        {
            return JsonSerializer.Deserialize(body, ResourceJson.Default.Status) is { Message.Length: > 0 } status ? status.Message : answer.ReasonPhrase ?? string.Empty;
        }
        catch (JsonException)
        {
            return answer.ReasonPhrase ?? string.Empty;
        }
    }
}
