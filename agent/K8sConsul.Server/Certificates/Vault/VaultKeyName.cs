using System.Globalization;
using System.Security.Cryptography;

namespace K8sConsul.Server.Certificates.Vault;

/// <summary>The name of a key that we create in Vault. It marks the key as ours, and records its age, which Vault does not.</summary>
internal static class VaultKeyName
{
    private const string Prefix = "k8sconsul";

    public static string Create(DateTimeOffset now) => string.Create(
        CultureInfo.InvariantCulture, $"{Prefix}-{now.ToUnixTimeSeconds()}-{RandomNumberGenerator.GetHexString(8, lowercase: true)}");

    /// <returns>Null for a key that somebody else created.</returns>
    public static DateTimeOffset? CreationTimeOf(string name) =>
        name.Split('-') is [Prefix, var time, { Length: 8 }]
        && uint.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out uint seconds)
            ? DateTimeOffset.FromUnixTimeSeconds(seconds)
            : null;
}
