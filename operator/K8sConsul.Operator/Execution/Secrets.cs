using System.Text;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Execution;

/// <summary>Reads and writes the text entries of a cluster's Secrets.</summary>
internal static class Secrets
{
    public static string? Entry(this V1Secret? secret, string name) =>
        secret?.Data?.TryGetValue(name, out byte[]? value) == true ? Encoding.UTF8.GetString(value) : null;

    /// <exception cref="ReconcileException">The Secret has no such entry.</exception>
    public static string RequiredEntry(this V1Secret secret, string name) =>
        secret.Entry(name) ?? throw new ReconcileException("SecretMissing", $"the Secret {secret.Metadata.Name} needs the entry {name}");

    public static Dictionary<string, byte[]> Data(params (string Name, string Value)[] entries) =>
        entries.ToDictionary(entry => entry.Name, entry => Encoding.UTF8.GetBytes(entry.Value), StringComparer.Ordinal);

    public static Task<V1Secret?> GetSecretAsync(this KubeApi api, ClusterLayout layout, string name, CancellationToken cancellation) =>
        api.GetAsync(KubeResources.Secrets, layout.Namespace, name, cancellation);

    /// <exception cref="ReconcileException">The Secret does not exist.</exception>
    public static async Task<V1Secret> RequireSecretAsync(
        this KubeApi api, ClusterLayout layout, string name, CancellationToken cancellation) =>
        await api.GetSecretAsync(layout, name, cancellation)
        ?? throw new ReconcileException("SecretMissing", $"the Secret {name} does not exist: create it, or correct its name in the spec");

    /// <summary>Gets or creates a Secret that lives as long as the servers' volumes. The user may have created it in advance.</summary>
    public static async Task<V1Secret> EnsureRetainedSecretAsync(
        this KubeApi api, ClusterLayout layout, string name, string component, (string, string)[] initial, CancellationToken cancellation)
    {
        if (await api.GetSecretAsync(layout, name, cancellation) is not { } secret)
        {
            var created = new V1Secret { Metadata = layout.OwnerlessMetadata(layout.Namespace, name, component), Data = Data(initial) };
            return await api.CreateAsync(KubeResources.Secrets, created, cancellation);
        }

        if (!Ownership.IsOwned(secret, layout.Name, component) || Ownership.RetentionPatch(secret.Metadata) is not { } patch)
        {
            return secret;
        }

        // An earlier release created it with the label by which Argo CD tracks objects.
        patch["metadata"]!["labels"] = new JsonObject { [ClusterLayout.InstanceLabel] = null };
        return await api.MergeAsync(KubeResources.Secrets, layout.Namespace, name, patch, cancellation);
    }

    /// <summary>Changes all entries at once, unless the Secret changed since it was read. A null value removes an entry.</summary>
    public static Task<V1Secret> UpdateSecretAsync(
        this KubeApi api, V1Secret secret, (string Name, string? Value)[] entries, CancellationToken cancellation)
    {
        var data = new JsonObject();
        foreach ((string name, string? value) in entries)
        {
            data[name] = value is null ? null : Convert.ToBase64String(Encoding.UTF8.GetBytes(value));
        }

        var patch = new JsonObject { ["metadata"] = new JsonObject { ["resourceVersion"] = secret.Metadata.ResourceVersion } };
        patch["data"] = data;
        return api.MergeAsync(KubeResources.Secrets, secret.Metadata.NamespaceProperty, secret.Metadata.Name, patch, cancellation);
    }
}
