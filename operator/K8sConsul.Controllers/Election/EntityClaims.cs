using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Controllers.Election;

/// <summary>Assigns each entity to one installation of a controller, where installations in several namespaces watch it.</summary>
/// <remarks>
/// An annotation names the namespace of the installation. The first one to write it keeps the entity for as long as it renews its Lease.
/// </remarks>
/// <param name="leaseName">The Lease of the leader election, which each installation has in its own namespace.</param>
public sealed class EntityClaims(KubeApi api, string leaseName, TimeProvider time)
{
    public const string Annotation = "k8sconsul.io/operator";

    /// <summary>Much longer than a restart: another installation may have another version, and would roll it out.</summary>
    public static readonly TimeSpan TakeoverDelay = TimeSpan.FromMinutes(5);

    private const int ObservedLeasesMax = 1000;

    /// <summary>By namespace: the version of its Lease (null: absent), and when it was first seen. No clocks are compared.</summary>
    private readonly ConcurrentDictionary<string, (string? Version, long Since)> _leases = new(StringComparer.Ordinal);

    public static string? OwnerOf(V1ObjectMeta metadata) =>
        metadata.Annotations?.TryGetValue(Annotation, out string? owner) == true && owner.Length > 0 ? owner : null;

    public bool Owns(V1ObjectMeta metadata) => OwnerOf(metadata) == api.Namespace;

    /// <returns>False: another installation has the entity.</returns>
    /// <exception cref="KubeApiException">A conflict: the entity has changed since it was read.</exception>
    public async Task<bool> TryClaimAsync<T>(KubeResource<T> resource, V1ObjectMeta entity, CancellationToken cancellation)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        if (OwnerOf(entity) is { } owner && !await HasStoppedAsync(owner, cancellation).ConfigureAwait(false))
        {
            return false;
        }

        var metadata = new JsonObject { ["annotations"] = new JsonObject { [Annotation] = api.Namespace } };
        await api.MergeMetadataAsync(resource, entity, metadata, cancellation).ConfigureAwait(false);
        return true;
    }

    private async Task<bool> HasStoppedAsync(string owner, CancellationToken cancellation)
    {
        V1Lease? lease;
        try
        {
            lease = await api.GetAsync(KubeResources.Leases, owner, leaseName, cancellation).ConfigureAwait(false);
        }
        catch (KubeApiException refused) when (refused.IsForbidden)
        {
            // With namespaced RBAC there is no proof that the owner has stopped.
            return false;
        }

        if (_leases.TryGetValue(owner, out (string? Version, long Since) seen) && seen.Version == lease?.Metadata.ResourceVersion)
        {
            return time.GetElapsedTime(seen.Since) >= TakeoverDelay;
        }

        if (_leases.Count >= ObservedLeasesMax)
        {
            _leases.Clear();
        }

        _leases[owner] = (lease?.Metadata.ResourceVersion, time.GetTimestamp());
        return false;
    }
}
