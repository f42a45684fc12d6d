using System.Collections.Concurrent;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.GatewayApi.Core;

namespace K8sConsul.Operator.GatewayApi;

/// <summary>The ConfigMaps with CA certificates. They are read on a timer, because a watch would bring all of the cluster.</summary>
internal sealed partial class AuthorityConfigMaps(KubeApi api, ILogger logger)
{
    private readonly ConcurrentDictionary<ObjectKey, (string? Version, AuthorityBundle Bundle)> _read = new();

    /// <summary>Those that have been read.</summary>
    public IEnumerable<ObjectKey> Known => _read.Keys;

    public bool IsKnown(ObjectKey key) => _read.ContainsKey(key);

    public Dictionary<ObjectKey, AuthorityBundle> Snapshot() => _read.ToArray().ToDictionary(one => one.Key, one => one.Value.Bundle);

    /// <summary>Forgets all others.</summary>
    public void Keep(IReadOnlySet<ObjectKey> wanted)
    {
        foreach (ObjectKey key in _read.Keys.Where(key => !wanted.Contains(key)))
        {
            _read.TryRemove(key, out _);
        }
    }

    /// <summary>A ConfigMap that cannot be read keeps its last content. A forbidden read is reported as its error.</summary>
    /// <returns>Whether the result of <see cref="Snapshot"/> may have changed.</returns>
    public async Task<bool> ReadAsync(ObjectKey key, CancellationToken cancellationToken)
    {
        try
        {
            V1ConfigMap? map = await api.GetReferencedAsync(KubeResources.ConfigMaps, key, cancellationToken);
            string? version = map?.ResourceVersion();
            if (_read.TryGetValue(key, out (string? Version, AuthorityBundle Bundle) known)
                && known.Version == version && !known.Bundle.IsUnreadable)
            {
                return false;
            }

            _read[key] = (version, AuthorityBundle.Of(map));
            return true;
        }
        catch (KubeApiException failure) when (failure.IsForbidden)
        {
            LogUnreadable(key, failure.Message);
            AuthorityBundle? before = _read.GetValueOrDefault(key).Bundle;
            _read[key] = (null, AuthorityBundle.Unreadable(before));
            return before is not { IsUnreadable: true };
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            // An unknown ConfigMap holds back its Gateways. That is right during an outage, which passes by itself.
            LogUnreadable(key, failure.Message);
            return false;
        }
    }

    [LoggerMessage(196, LogLevel.Warning, "the CA certificates in the ConfigMap {ConfigMap} cannot be read: {Reason}")]
    private partial void LogUnreadable(ObjectKey configMap, string reason);
}
