using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace K8sConsul.Agent.Lifecycle;

/// <summary>A node ID that belongs to the machine and not to its data: the same again after the disk was emptied.</summary>
/// <remarks>The sources and the hash are Consul's, so that a node keeps its ID when either program takes the place of the other.</remarks>
internal static class HostIdentity
{
    private const int MachineIdLength = 32;

    /// <summary>Null where the machine has no ID that is a UUID.</summary>
    /// <param name="root">Of the file system; the tests have their own.</param>
    public static string? Read(string root = "/")
    {
        string? machine = FirstLine(root, "etc/machine-id");
        string? id = FirstLine(root, "sys/class/dmi/id/product_uuid")
            ?? (machine is { Length: MachineIdLength }
                ? $"{machine[..8]}-{machine[8..12]}-{machine[12..16]}-{machine[16..20]}-{machine[20..]}"
                : FirstLine(root, "proc/sys/kernel/random/boot_id"));
        return Guid.TryParseExact(id, "D", out _) ? Spread(id) : null;
    }

    /// <summary>Boards of one batch, and machines of one cloud, have numbers that differ in a few digits only.</summary>
    public static string Spread(string id)
    {
        byte[] hash = SHA512.HashData(Encoding.UTF8.GetBytes(id.ToLowerInvariant()));
        return new Guid(hash.AsSpan(0, 16), bigEndian: true).ToString("D", CultureInfo.InvariantCulture);
    }

    /// <summary>Null for a file that is absent, empty, or not for this user: the next source counts then.</summary>
    private static string? FirstLine(string root, string path)
    {
        try
        {
            return File.ReadLines(Path.Combine(root, path)).FirstOrDefault() is { Length: > 0 } line ? line.Trim() : null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
