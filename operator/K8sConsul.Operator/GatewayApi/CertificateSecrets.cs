using System.Collections.Concurrent;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.GatewayApi.Core;

namespace K8sConsul.Operator.GatewayApi;

/// <summary>The Secrets that Gateways name. The operator may not list or watch Secrets, so it reads these again on a timer.</summary>
internal sealed partial class CertificateSecrets(KubeApi api, TimeProvider time, ILogger logger)
{
    private readonly ConcurrentDictionary<SecretUse, Reading> _read = new();

    /// <summary>Those that have been read.</summary>
    public IEnumerable<SecretUse> Known => _read.Keys;

    public bool IsKnown(SecretUse use) => _read.ContainsKey(use);

    /// <summary>Returns what has been read of the wanted Secrets, and forgets all others.</summary>
    public Dictionary<SecretUse, CertificateSecret> Keep(HashSet<SecretUse> wanted)
    {
        foreach (SecretUse use in _read.Keys.Except(wanted))
        {
            _read.TryRemove(use, out _);
        }

        return _read.Where(one => wanted.Contains(one.Key)).ToDictionary(one => one.Key, one => one.Value.Served);
    }

    /// <summary>A Secret that cannot be read keeps its last certificate. It stays unknown only while that cannot be read either.</summary>
    /// <returns>Whether the result of <see cref="Keep"/> has changed.</returns>
    public async Task<bool> ReadAsync(SecretUse use, CancellationToken cancellationToken)
    {
        try
        {
            _read.TryGetValue(use, out Reading? known);
            (string? version, CertificateSecret content) = await ReadContentAsync(use.Secret, known, cancellationToken);
            DateTimeOffset now = time.GetUtcNow();
            CertificateSecret? before = known?.Served;
            if (before is null && content.MayBeBadRenewal(now))
            {
                // The operator may have restarted since the renewal. The Gateway's own Secret still has what its pods serve.
                ObjectKey own = new(use.Gateway.Namespace, GatewayParts.NameOf(use.Gateway.Name));
                V1Secret? published = await api.GetAsync(KubeResources.Secrets, own.Namespace, own.Name, cancellationToken);
                before = CertificateSecret.OfPublished(use.Secret, published);
            }

            // The choice is made again for an unchanged Secret too, because certificates expire.
            CertificateSecret served = content.Replacing(before, now);
            _read[use] = new Reading(version, content, served);
            return served != known?.Served;
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            LogUnreadable(use.Secret, failure.Message);
            return false;
        }
    }

    /// <summary>An outage changes nothing about a known Secret. An unknown one must not hold back the rest of its Gateway.</summary>
    private async Task<(string? Version, CertificateSecret Content)> ReadContentAsync(
        ObjectKey key, Reading? known, CancellationToken cancellationToken)
    {
        try
        {
            V1Secret? secret = await api.GetReferencedAsync(KubeResources.Secrets, key, cancellationToken);
            string? version = secret?.ResourceVersion();
            bool isUnchanged = known is { Content.IsUnreadable: false } && known.Version == version;
            return (version, isUnchanged ? known!.Content : CertificateSecret.Of(secret));
        }
        catch (KubeApiException failure) when (failure.IsForbidden || known is null)
        {
            LogUnreadable(key, failure.Message);
            return (null, CertificateSecret.Unreadable);
        }
    }

    [LoggerMessage(191, LogLevel.Warning, "the certificate in the Secret {Secret} cannot be read: {Reason}")]
    private partial void LogUnreadable(ObjectKey secret, string reason);

    /// <param name="Served">It differs from the content after a bad renewal.</param>
    private sealed record Reading(string? Version, CertificateSecret Content, CertificateSecret Served);
}
