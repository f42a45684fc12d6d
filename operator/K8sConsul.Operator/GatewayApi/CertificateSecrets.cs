using System.Collections.Concurrent;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.GatewayApi.Core;

namespace K8sConsul.Operator.GatewayApi;

/// <summary>The Secrets that listeners name. The operator may not list or watch Secrets, so it reads these again on a timer.</summary>
internal sealed partial class CertificateSecrets(KubeApi api, TimeProvider time, ILogger logger)
{
    private const int ParallelReadsMax = 8;

    private readonly ConcurrentDictionary<ObjectKey, Reading> _read = new();

    /// <summary>Reads the Secrets that are new, and forgets those that are not wanted. One that cannot be read is left out.</summary>
    public async Task<Dictionary<ObjectKey, CertificateSecret>> GetAsync(HashSet<ObjectKey> wanted, CancellationToken cancellationToken)
    {
        foreach (ObjectKey key in _read.Keys.Except(wanted))
        {
            _read.TryRemove(key, out _);
        }

        await ReadAsync(wanted.Except(_read.Keys), cancellationToken);
        return _read.Where(one => wanted.Contains(one.Key)).ToDictionary(one => one.Key, one => one.Value.Served);
    }

    /// <summary>A Secret that cannot be read keeps its last content.</summary>
    public Task RefreshAsync(CancellationToken cancellationToken) => ReadAsync(_read.Keys, cancellationToken);

    private Task ReadAsync(IEnumerable<ObjectKey> keys, CancellationToken cancellationToken) => Parallel.ForEachAsync(
        keys, new ParallelOptions { MaxDegreeOfParallelism = ParallelReadsMax, CancellationToken = cancellationToken }, ReadAsync);

    private async ValueTask ReadAsync(ObjectKey key, CancellationToken cancellationToken)
    {
        // The API allows any text as the name of a reference, and the API server answers some with an error.
        if (!key.Name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '.') || key.Name.StartsWith('.'))
        {
            var absent = CertificateSecret.Of(null);
            _read[key] = new Reading(null, absent, absent);
            return;
        }

        try
        {
            V1Secret? secret = await api.GetAsync(KubeResources.Secrets, key.Namespace, key.Name, cancellationToken);
            string? version = secret?.ResourceVersion();
            _read.TryGetValue(key, out Reading? known);
            CertificateSecret content = known is not null && known.Version == version ? known.Content : CertificateSecret.Of(secret);

            // The choice is made again for an unchanged Secret too, because certificates expire.
            _read[key] = new Reading(version, content, content.Replacing(known?.Served, time.GetUtcNow()));
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            LogUnreadable(key, failure.Message);
        }
    }

    [LoggerMessage(191, LogLevel.Warning, "the certificate in the Secret {Secret} cannot be read: {Reason}")]
    private partial void LogUnreadable(ObjectKey secret, string reason);

    /// <param name="Served">It differs from the content after a bad renewal.</param>
    private sealed record Reading(string? Version, CertificateSecret Content, CertificateSecret Served);
}
