using System.Net;
using System.Text.Json;
using K8sConsul.Outside;

namespace K8sConsul.Agent.Checks.Probes;

/// <summary>The part of Docker's API that runs a program in a container. Its failures have Consul's words.</summary>
internal sealed class DockerExecApi(DockerHost host) : IDisposable
{
    /// <summary>Answers repeat the arguments of the program, and are else short.</summary>
    private const int AnswerBytesMax = 1 << 20;

    private readonly HttpMessageInvoker _http = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseProxy = !host.IsSocket,
        Proxy = host.IsSocket ? null : new EnvironmentProxy(Environment.GetEnvironmentVariable),
        UseCookies = false,
        ActivityHeadersPropagator = null,
        PooledConnectionLifetime = TimeSpan.Zero,
        ConnectTimeout = Timeout.InfiniteTimeSpan,
        ConnectCallback = (context, stop) => host.ConnectAsync(context.DnsEndPoint, stop),
    });

    /// <summary>Prepares a run.</summary>
    /// <returns>The run's id.</returns>
    /// <exception cref="DockerExecException">The engine cannot be reached, or refuses.</exception>
    public async Task<string> CreateAsync(string container, IReadOnlyList<string> command, CancellationToken stop)
    {
        string failed = $"create exec failed for container {container}";
        byte[] body = Json(json =>
        {
            json.WriteBoolean("AttachStdout", true);
            json.WriteBoolean("AttachStderr", true);
            json.WriteStartArray("Cmd");
            foreach (string argument in command)
            {
                json.WriteStringValue(argument);
            }

            json.WriteEndArray();
        });
        using HttpResponseMessage response =
            await SendAsync(HttpMethod.Post, $"/containers/{Uri.EscapeDataString(container)}/exec", body, failed, stop).ConfigureAwait(false);
        string answer = await ReadAsync(response, failed, stop).ConfigureAwait(false);
        return response.StatusCode switch
        {
            HttpStatusCode.Created => Parse(answer, $"create exec response for container {container}", static root => root.GetProperty("Id").GetString()!),
            HttpStatusCode.NotFound => throw new DockerExecException($"create exec failed for unknown container {container}"),
            HttpStatusCode.Conflict => throw new DockerExecException($"create exec failed since container {container} is paused or stopped"),
            _ => throw new DockerExecException($"{failed} with status {(int)response.StatusCode}: {answer}"),
        };
    }

    /// <summary>Starts a run and reads its output to the end.</summary>
    /// <exception cref="DockerExecException">The engine cannot be reached, or refuses.</exception>
    public async Task StartAsync(string container, string run, TailBuffer output, CancellationToken stop)
    {
        string failed = $"start exec failed for container {container}";

        // With a terminal the engine sends the plain output, and not frames of output and errors.
        byte[] body = Json(static json =>
        {
            json.WriteBoolean("Detach", false);
            json.WriteBoolean("Tty", true);
        });
        using HttpResponseMessage response = await SendAsync(HttpMethod.Post, $"/exec/{Uri.EscapeDataString(run)}/start", body, failed, stop).ConfigureAwait(false);
        switch (response.StatusCode)
        {
            case HttpStatusCode.OK:
                break;
            case HttpStatusCode.NotFound:
                throw new DockerExecException($"{failed}: invalid exec id {run}");
            case HttpStatusCode.Conflict:
                throw new DockerExecException($"start exec failed since container {container} is paused or stopped");
            default:
                throw new DockerExecException($"{failed} with status {(int)response.StatusCode}: {await ReadAsync(response, failed, stop).ConfigureAwait(false)}");
        }

        try
        {
            await output.FillAsync(await response.Content.ReadAsStreamAsync(stop).ConfigureAwait(false), stop).ConfigureAwait(false);
        }
        catch (IOException)
        {
            // Engines may reset the connection at the end of the output. Whether the program has ended well is asked for next.
        }
    }

    /// <summary>The exit code of a run, or null while it goes on.</summary>
    /// <exception cref="DockerExecException">The engine cannot be reached, or does not know the run.</exception>
    public async Task<int?> ExitCodeAsync(string container, string run, CancellationToken stop)
    {
        string failed = $"inspect exec failed for container {container}";
        using HttpResponseMessage response = await SendAsync(HttpMethod.Get, $"/exec/{Uri.EscapeDataString(run)}/json", null, failed, stop).ConfigureAwait(false);
        string answer = await ReadAsync(response, failed, stop).ConfigureAwait(false);
        return response.StatusCode switch
        {
            HttpStatusCode.OK => Parse(answer, $"inspect exec response for container {container}", static root =>
                root.GetProperty("Running").GetBoolean() ? (int?)null : root.GetProperty("ExitCode").GetInt32()),
            HttpStatusCode.NotFound => throw new DockerExecException($"{failed}: invalid exec id {run}"),
            _ => throw new DockerExecException($"{failed} with status {(int)response.StatusCode}: {answer}"),
        };
    }

    public void Dispose() => _http.Dispose();

    private static byte[] Json(Action<Utf8JsonWriter> write)
    {
        using MemoryStream output = new();
        using (Utf8JsonWriter json = new(output))
        {
            json.WriteStartObject();
            write(json);
            json.WriteEndObject();
        }

        return output.ToArray();
    }

    private static T Parse<T>(string answer, string what, Func<JsonElement, T> read)
    {
        try
        {
            using JsonDocument json = JsonDocument.Parse(answer);
            return read(json.RootElement);
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            // The last three: a member is missing or has another type.
            throw new DockerExecException($"{what} cannot be parsed: {e.Message}", e);
        }
    }

    /// <summary>The text of an answer; of one beyond all measure its end, which does not parse.</summary>
    private static async Task<string> ReadAsync(HttpResponseMessage response, string failed, CancellationToken stop)
    {
        TailBuffer answer = new(AnswerBytesMax);
        try
        {
            await answer.FillAsync(await response.Content.ReadAsStreamAsync(stop).ConfigureAwait(false), stop).ConfigureAwait(false);
        }
        catch (IOException e)
        {
            throw new DockerExecException($"{failed}: {e.Message}", e);
        }

        return answer.ToString();
    }

    private async Task<HttpResponseMessage> SendAsync(HttpMethod method, string path, byte[]? body, string failed, CancellationToken stop)
    {
        // As it is: a container named ".." must not make it another path.
        Uri url = new(host.Url + path, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        using HttpRequestMessage request = new(method, url) { Version = HttpVersion.Version11, VersionPolicy = HttpVersionPolicy.RequestVersionExact };
        if (body is not null)
        {
            request.Content = new ByteArrayContent(body);
            request.Content.Headers.ContentType = new("application/json");
        }

        try
        {
            return await _http.SendAsync(request, stop).ConfigureAwait(false);
        }
        catch (HttpRequestException e)
        {
            throw new DockerExecException($"{failed}: {GoUrl.Operation(method.Method)} \"{host.ShownUrl}{path}\": {HttpFailureText.Of(e)}", e);
        }
    }
}

/// <summary>A program could not be run in a container; the message says why.</summary>
internal sealed class DockerExecException(string message, Exception? inner = null) : Exception(message, inner);
