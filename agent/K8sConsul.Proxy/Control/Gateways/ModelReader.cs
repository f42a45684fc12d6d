using System.Collections.Immutable;
using System.IO.Compression;
using System.Security.Cryptography;
using K8sConsul.Contracts.Client;
using K8sConsul.Kubernetes;
using K8sConsul.Kubernetes.Resources;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Gateways.Api;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Timing;

namespace K8sConsul.Proxy.Control;

/// <summary>Follows a gateway's ConfigMap and Secret. A failure changes nothing that was read before.</summary>
internal sealed class ModelReader(ConfigMapGateway gateway, ProxyRuntime runtime, Action<GatewayInput> publish)
{
    public const string ModelKey = "model.json.gz";

    /// <summary>After decompression. A ConfigMap holds 1 MiB, and models shrink to about a twentieth.</summary>
    public const int ModelBytesMax = 32 * 1024 * 1024;

    /// <summary>Changes of routes wait for the Secret, but no longer than this.</summary>
    private static readonly TimeSpan _secretTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan _healthyWatch = TimeSpan.FromSeconds(30);
    private static readonly ExponentialBackoff _backoff = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(10));

    private readonly Lock _metricLock = new();
    private readonly WakeSignal _changed = new();
    private readonly ReadProblem _watch = new($"ConfigMap {gateway.Namespace}/{gateway.Name}", runtime);
    private readonly ReadProblem _content = new($"ConfigMap {gateway.Namespace}/{gateway.Name}, key {ModelKey}", runtime);
    private readonly ReadProblem _secret = new($"Secret {gateway.Namespace}/{gateway.Name}", runtime);

    /// <summary>The certificates of the model that have been taken from the Secret.</summary>
    private readonly HashSet<GatewayCertificate> _loaded = [];
    private ImmutableDictionary<string, ServerCertificate> _certificates = [];

    /// <summary>The latest content that has not been parsed. It is empty if the ConfigMap or its key is gone.</summary>
    private byte[]? _arrived;
    private byte[]? _parsed;

    /// <summary>Why what is served may be out of date; null if it is current.</summary>
    public string? Error => _watch.Text ?? _content.Text ?? _secret.Text;

    /// <exception cref="InvalidDataException">The content is no gzip stream, or too large.</exception>
    /// <exception cref="MeshFormatException">The JSON is no model.</exception>
    public static GatewayModel Parse(byte[] content)
    {
        using var gzip = new GZipStream(new MemoryStream(content), CompressionMode.Decompress);
        using var json = new MemoryStream();
        byte[] buffer = new byte[16 * 1024];
        for (int count = gzip.Read(buffer); count > 0; count = gzip.Read(buffer))
        {
            if (json.Length + count > ModelBytesMax)
            {
                throw new InvalidDataException($"the model has more than {ModelBytesMax} bytes");
            }

            json.Write(buffer, 0, count);
        }

        return json.Length > 0
            ? PathSpellingGuard.RemoveFrom(
                GatewayModelGuard.Open(MeshJson.Parse<GatewayModel>(json.GetBuffer().AsSpan(0, (int)json.Length))))
            : throw new InvalidDataException("there is no model");
    }

    /// <exception cref="OperationCanceledException">It was stopped.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        using var client = new KubernetesClient(gateway.Access, runtime.Time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);

        // If one loop fails, the other one must end too. Otherwise the gateway would keep its routes forever, and report nothing.
        Task[] loops = [WatchAsync(client, ended.Token), LoadAsync(client, ended.Token)];
        await FirstTask.WaitAsync(loops, CancellationToken.None);
        await ended.CancelAsync();
        await Task.WhenAll(loops);
    }

    private async Task WatchAsync(KubernetesClient client, CancellationToken stop)
    {
        int failures = 0;
        while (true)
        {
            long started = runtime.Time.GetTimestamp();
            try
            {
                await client.WatchConfigMapAsync(gateway.Namespace, gateway.Name, Take, Watching, stop);
                failures = 0;
            }
            catch (KubernetesException failure)
            {
                stop.ThrowIfCancellationRequested();
                _watch.Report(failure.Message);

                // A list that succeeds before each refused watch must not end the backoff.
                failures = runtime.Time.GetElapsedTime(started) > _healthyWatch ? 1 : failures + 1;
                UpdateMetric();
            }

            await Task.Delay(_backoff.PauseWithJitter(failures, runtime.Random), runtime.Time, stop);
        }

        // This runs on a thread that serves sockets, so the work is left to the other loop.
        void Take(ConfigMap? map)
        {
            Volatile.Write(ref _arrived, map?.BinaryData?.GetValueOrDefault(ModelKey) ?? []);
            _changed.Wake();
        }

        // A list alone does not end the error, because without a watch the model goes out of date again.
        void Watching()
        {
            _watch.Report(error: null);
            _changed.Wake();
        }
    }

    /// <summary>Both loops call it. The lock keeps one from overwriting the metric with a value from before the other's failure.</summary>
    private void UpdateMetric()
    {
        lock (_metricLock)
        {
            runtime.Metrics.KubernetesUp.Set(Error is null ? 1 : 0);
        }
    }

    private async Task LoadAsync(KubernetesClient client, CancellationToken stop)
    {
        GatewayInput? input = null;
        for (int failures = 0; ; failures = _secret.Text is null ? 0 : failures + 1)
        {
            await _changed.WaitAsync(failures > 0 ? _backoff.Pause(failures) : null, runtime.Time, stop);
            if ((await LongWork.RunAsync(TakeModel, CancellationToken.None) ?? input?.Model) is { } model)
            {
                bool isRead = await TryLoadCertificatesAsync(client, model, stop);
                input = new GatewayInput(model, _certificates, AwaitsSecret: !isRead);
                publish(input);
            }

            UpdateMetric();
        }
    }

    /// <returns>Null unless a new and valid one has arrived.</returns>
    private GatewayModel? TakeModel()
    {
        if (Interlocked.Exchange(ref _arrived, null) is not { } content || (_parsed is not null && content.AsSpan().SequenceEqual(_parsed)))
        {
            return null;
        }

        try
        {
            _parsed = content;
            GatewayModel model = Parse(content);
            _content.Report(error: null);
            return model;
        }
        catch (Exception failure) when (failure is InvalidDataException or MeshFormatException)
        {
            _content.Report(failure.Message);
            return null;
        }
    }

    /// <returns>False if the Secret is needed and cannot be read.</returns>
    private async Task<bool> TryLoadCertificatesAsync(KubernetesClient client, GatewayModel model, CancellationToken stop)
    {
        _loaded.IntersectWith(model.Certificates);
        _certificates = _certificates.RemoveRange(
            _certificates.Keys.Except(model.Certificates.Select(static certificate => certificate.Name), StringComparer.Ordinal));
        GatewayCertificate[] missing = [.. model.Certificates.Except(_loaded)];
        try
        {
            using var deadline = new Deadline(_secretTimeout, runtime.Time, stop);
            Secret secret = missing.Length == 0 ? new() : await client.GetSecretAsync(gateway.Namespace, gateway.Name, deadline.Token);

            // Reading keys takes too long for the thread that has received the response, and that serves other sockets too.
            await Task.Yield();
            string?[] errors = [.. missing.Select(certificate => Load(certificate, secret))];
            _secret.Report(Array.Find(errors, static error => error is not null));
            return true;
        }
        catch (Exception failure) when (failure is KubernetesException or OperationCanceledException)
        {
            stop.ThrowIfCancellationRequested();
            _secret.Report(failure is KubernetesException ? failure.Message : "timed out");
            return false;
        }
    }

    /// <returns>Why the certificate stays as it was; null if it was loaded.</returns>
    private string? Load(GatewayCertificate certificate, Secret secret)
    {
        string name = certificate.Name;
        if (secret.Data?.GetValueOrDefault($"{name}.crt") is not { } chain || secret.Data.GetValueOrDefault($"{name}.key") is not { } key)
        {
            return $"{name}.crt or {name}.key is missing";
        }

        try
        {
            var loaded = ServerCertificate.Load(
                PemText.Decode(chain, $"{name}.crt"), PemText.Decode(key, $"{name}.key"), _certificates.GetValueOrDefault(name));
            _certificates = _certificates.SetItem(name, loaded);
            _loaded.Add(certificate);
            return null;
        }
        catch (CryptographicException failure)
        {
            return $"{name}: {failure.Message}";
        }
    }

    /// <summary>The last failure to read one object. Only its changes are logged.</summary>
    private sealed class ReadProblem(string name, ProxyRuntime runtime)
    {
        private volatile string? _error;

        public string? Text => _error is { } error ? $"{name}: {error}" : null;

        public void Report(string? error)
        {
            if (error is not null && error != _error)
            {
                runtime.Logger.KubernetesReadFailed(name, error);
            }
            else if (error is null && _error is not null)
            {
                runtime.Logger.KubernetesReadRecovered(name);
            }

            _error = error;
        }
    }
}
