using K8sConsul.Contracts.Client;

namespace K8sConsul.Registrator.Sync;

/// <summary>A Consul client with timeouts that can read its CA, certificate and token files again after they were rotated.</summary>
internal sealed class ReloadableClient(ConsulClientOptions options, TimeProvider time) : IDisposable
{
    private readonly Lock _lock = new();
    private ConsulClient? _client;

    public async Task<T> SendAsync<T>(ConsulRequest<T> request, CancellationToken stop) =>
        (await SendBlockingAsync(request, TimeSpan.Zero, stop).ConfigureAwait(false)).Value;

    public ValueTask<ConsulReply<T>> SendBlockingAsync<T>(ConsulRequest<T> request, TimeSpan wait, CancellationToken stop) =>
        new PatientClient(Current(), time).SendAsync(request, wait, stop);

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
            return _client ??= ConsulClient.TryCreate(options, out string error) ?? throw new ConsulException(error);
        }
    }
}
