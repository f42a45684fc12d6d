using System.Security.Cryptography;
using System.Text;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Registrator.Sync.ToConsul;

/// <summary>What sync remembers of an instance in the catalog, where there can be one for each pod.</summary>
/// <param name="Fingerprint">Of the fields of the service that sync writes.</param>
/// <param name="IsReady">The status of its readiness check; null if it has none.</param>
internal sealed record KnownInstance(string Id, bool IsOwn, long Fingerprint, bool? IsReady)
{
    /// <summary>Matches no service.</summary>
    public const long UnknownFingerprint = 0;

    public static KnownInstance Of(CatalogInstance instance, string owner) =>
        new(instance.Id, instance.Owner == owner, FingerprintOf(instance.Service), instance.IsReady);

    public bool Matches(CatalogInstance wanted) => IsReady == wanted.IsReady && Fingerprint == FingerprintOf(wanted.Service);

    private static long FingerprintOf(NodeService service)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes, Encoding.UTF8);
        writer.Write(service.Service);
        writer.Write(service.Address);
        writer.Write(service.Port);
        writer.Write(service.Weights?.Passing ?? 0);
        writer.Write(service.Tags?.Count ?? 0);
        foreach (string tag in service.Tags ?? [])
        {
            writer.Write(tag);
        }

        foreach ((string key, string value) in (service.Meta ?? []).OrderBy(static pair => pair.Key, StringComparer.Ordinal))
        {
            writer.Write(key);
            writer.Write(value);
        }

        return BitConverter.ToInt64(SHA256.HashData(bytes.GetBuffer().AsSpan(0, (int)bytes.Length)));
    }
}
