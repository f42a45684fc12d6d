using System.Globalization;
using System.Text;
using System.Text.Json;
using K8sConsul.Api;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Agent.RemoteJobs;

/// <summary>The keys of one job, as this agent reads and writes them.</summary>
/// <param name="cluster">Answers for the key/value store.</param>
/// <param name="source">This agent.</param>
/// <param name="token">It must allow to write below the prefix.</param>
internal sealed class JobKeys(RemoteJobPlace place, IClusterApi cluster, ApiSource source, string token)
{
    private int _pieces;

    /// <exception cref="RemoteJobException">It is not there, cannot be read, or is no job.</exception>
    public async Task<RemoteJob> ReadJobAsync(CancellationToken stop)
    {
        // Many agents ask at the same time: any server will do, unless the job has not reached it yet.
        byte[] json = await ReadAsync([new("raw", string.Empty), new("stale", string.Empty)], stop).ConfigureAwait(false)
            ?? await ReadAsync([new("raw", string.Empty)], stop).ConfigureAwait(false)
            ?? throw new RemoteJobException("remote exec job missing");
        try
        {
            return JsonSerializer.Deserialize(json, ConsulJsonContext.Default.RemoteJob) ?? throw new RemoteJobException("failed to decode remote exec spec: null");
        }
        catch (JsonException failure)
        {
            throw new RemoteJobException($"failed to decode remote exec spec: {failure.Message}");
        }
    }

    public Task AcknowledgeAsync(CancellationToken stop) => WriteAsync(place.AckKey(source.Node), default, stop);

    /// <param name="piece">Empty for a sign of life.</param>
    public Task WriteOutputAsync(ReadOnlyMemory<byte> piece, CancellationToken stop) => WriteAsync(place.OutputKey(source.Node, _pieces++), piece, stop);

    public Task WriteExitCodeAsync(int code, CancellationToken stop) =>
        WriteAsync(place.ExitKey(source.Node), Encoding.ASCII.GetBytes(code.ToString(CultureInfo.InvariantCulture)), stop);

    private async Task<byte[]?> ReadAsync(KeyValuePair<string, string>[] query, CancellationToken stop)
    {
        using ApiResponse answer = await CallAsync("GET", place.JobKey, query, default, stop).ConfigureAwait(false);
        return answer.Status switch
        {
            200 => answer.Body.ToArray(),
            404 => null,
            _ => throw new RemoteJobException($"failed to get remote exec job: {TextOf(answer)}"),
        };
    }

    /// <exception cref="RemoteJobException">It is refused. Above all, the session has ended: nobody waits for the answer.</exception>
    private async Task WriteAsync(string key, ReadOnlyMemory<byte> value, CancellationToken stop)
    {
        using ApiResponse answer = await CallAsync("PUT", key, [new("acquire", place.Session)], value, stop).ConfigureAwait(false);
        string text = TextOf(answer);
        if (answer.Status != 200 || text != "true")
        {
            throw new RemoteJobException($"failed to write {key}: {text}");
        }
    }

    private ValueTask<ApiResponse> CallAsync(string method, string key, KeyValuePair<string, string>[] query, ReadOnlyMemory<byte> body, CancellationToken stop) =>
        cluster.InvokeAsync(
            new ApiRequest { Method = method, Path = $"/v1/kv/{key}", Query = ApiQuery.Of(query), Body = body, Source = source, Token = token }, stop);

    private static string TextOf(ApiResponse answer) => Encoding.UTF8.GetString(answer.Body.Span).Trim();
}

/// <summary>A job could not be read, or what became of it could not be told. The text is for the log.</summary>
internal sealed class RemoteJobException(string message) : Exception(message);
