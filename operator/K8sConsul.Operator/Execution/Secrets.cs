using System.Text;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Execution;

/// <summary>Reads and writes the text entries of a cluster's Secrets.</summary>
internal static class Secrets
{
    /// <summary>In the status, while a generated Secret is missing and cannot be replaced.</summary>
    public const string LostReason = "SecretLost";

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
        await api.GetSecretAsync(layout, name, cancellation) ?? throw Missing(name);

    public static ReconcileException Missing(string name) =>
        new("SecretMissing", $"the Secret {name} does not exist: create it, or correct its name in the spec");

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
