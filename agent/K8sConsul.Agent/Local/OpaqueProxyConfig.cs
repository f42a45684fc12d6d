using System.Collections.ObjectModel;
using System.Text;
using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Local;

/// <summary>Reads the <c>Config</c> of a registered proxy or upstream, which the registration keeps as JSON.</summary>
internal static class OpaqueProxyConfig
{
    /// <returns>The key of a sidecar's own <c>Config</c> for which it denies all callers, or null.</returns>
    public static string? FindInboundOverride(ServiceRecord service)
    {
        try
        {
            return service is { Kind: "connect-proxy", Proxy: { } proxy }
                ? EscapeHatches.Find(EscapeHatches.Inbound, Parse(proxy.ConfigJson))
                : null;
        }
        catch (ApiRefusedException)
        {
            // The proxy gets this error when it asks for its configuration, and then does not start.
            return null;
        }
    }

    public static IReadOnlyDictionary<string, object?> Parse(string json)
    {
        try
        {
            object? tree = json.Length > 0 ? MeshJson.ParseTree(Encoding.UTF8.GetBytes(json)) : null;
            return tree as IReadOnlyDictionary<string, object?> ?? ReadOnlyDictionary<string, object?>.Empty;
        }
        catch (MeshFormatException failure)
        {
            throw ApiRefusedException.BadRequest($"The registration has a Config that cannot be read: {failure.Message}");
        }
    }
}
