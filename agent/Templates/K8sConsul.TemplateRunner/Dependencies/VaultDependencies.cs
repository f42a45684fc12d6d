using System.Security.Cryptography;
using System.Text;

namespace K8sConsul.TemplateRunner.Dependencies;

/// <summary>Creates the dependencies of <c>secret</c>, <c>secrets</c> and <c>pkiCert</c>.</summary>
internal static class VaultDependencies
{
    private const int DigestBytes = 8;

    /// <summary>The digest appears in logs and metrics. With a secret key, it cannot be used to guess a password.</summary>
    private static readonly byte[] DigestKey = RandomNumberGenerator.GetBytes(32);

    /// <param name="kind">One of the kinds of Vault.</param>
    /// <param name="path">Not empty.</param>
    /// <param name="arguments">Each is <c>key=value</c> or empty. Their order does not matter, and the last value of a key counts.</param>
    /// <returns>Null if an argument is not a pair.</returns>
    public static Dependency? TryCreate(DependencyKind kind, string path, IEnumerable<string> arguments)
    {
        var parameters = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (string argument in arguments.Where(static argument => argument.Length > 0))
        {
            if (argument.Split('=', 2, StringSplitOptions.TrimEntries) is not [string key, string value])
            {
                return null;
            }

            parameters[key] = value;
        }

        return new Dependency(kind, path, parameters);
    }

    /// <summary>Stands for the parameters of a write, which may be secrets.</summary>
    public static string DigestOf(IReadOnlyDictionary<string, string> parameters)
    {
        return DigestOf(string.Join('&', parameters.Select(static pair => $"{HexOf(pair.Key)}={HexOf(pair.Value)}")));

        static string HexOf(string part) => Convert.ToHexString(Encoding.UTF8.GetBytes(part));
    }

    /// <summary>Stands for a text that may contain a secret.</summary>
    public static string DigestOf(string text) =>
        Convert.ToHexStringLower(HMACSHA256.HashData(DigestKey, Encoding.UTF8.GetBytes(text)), 0, DigestBytes);
}
