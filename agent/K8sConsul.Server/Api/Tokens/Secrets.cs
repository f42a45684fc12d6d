using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace K8sConsul.Api.Tokens;

public static class Secrets
{
    /// <summary>Compares in constant time. A secret that is not configured matches nothing.</summary>
    public static bool Match(string presented, string configured) => configured.Length > 0
        && CryptographicOperations.FixedTimeEquals(MemoryMarshal.AsBytes(presented.AsSpan()), MemoryMarshal.AsBytes(configured.AsSpan()));
}
