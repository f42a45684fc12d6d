using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Registrator.Sync;

/// <summary>A Consul client with timeouts that can read its CA, certificate and token files again after they were rotated.</summary>
internal sealed class ReloadableClient(ConsulClientOptions options, TimeProvider time) : IDisposable
{
    private static readonly TimeSpan _silenceMax = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private ConsulClient? _client;

    public async Task<T> SendAsync<T>(ConsulRequest<T> request, CancellationToken stop) =>
        (await SendBlockingAsync(request, TimeSpan.Zero, stop).ConfigureAwait(false)).Value;

    public ValueTask<ConsulReply<T>> SendBlockingAsync<T>(ConsulRequest<T> request, TimeSpan wait, CancellationToken stop) =>
        new PatientClient(Current(), time).SendAsync(request, wait, stop);

    /// <summary>Reads a list that is too long to keep, item by item.</summary>
    /// <param name="path">Below <c>/v1/</c>.</param>
    /// <param name="property">The member of the response that has the items. Null: the response is an array.</param>
    public async Task VisitAsync<T>(
        string path, string? property, JsonTypeInfo<T> type, Action<T> visit, CancellationToken cancellationToken)
    {
        using var silence = new CancellationTokenSource(_silenceMax, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, silence.Token);
        try
        {
            using ConsulStream response = await Current().OpenAsync(RawApi.Get(path), limit.Token).ConfigureAwait(false);
            await new JsonListReader(property, Visit).ReadAsync(response.Body, limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException late) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ConsulException("i/o timeout", late);
        }
        catch (JsonException invalid)
        {
            throw new ConsulException($"the response to /v1/{path} cannot be read: {invalid.Message}", invalid);
        }

        void Visit(JsonElement item)
        {
            silence.CancelAfter(_silenceMax);
            visit(item.Deserialize(type) ?? throw new JsonException("an item is null"));
        }
    }

    /// <summary>The next request reads the files and connects again. No request may be in flight.</summary>
    public void Reload()
    {
        lock (_lock)
        {
            _client?.Dispose();
            _client = null;
        }
    }

    public void Dispose() => Reload();

    private ConsulClient Current()
    {
        lock (_lock)
        {
            return _client ??= ConsulClient.TryCreate(options with { SkipHttpMetrics = true }, out string error)
                ?? throw new ConsulException(error);
        }
    }
}
