using K8sConsul.Vault;

namespace K8sConsul.Server.Certificates.Vault;

/// <summary>Reads credential and TLS files only from the folders that the server's own configuration names.</summary>
/// <remarks>
/// The CA's settings name both a file and the address that receives it. Without this limit, <c>operator:write</c> could send any file of a
/// server anywhere (CVE-2026-2808).
/// </remarks>
/// <param name="tlsCaKeyFile">The path of a file that is never read, or empty. That key would let its receiver become a server.</param>
internal sealed class AllowedFiles(IReadOnlyList<string> folders, Func<string> tlsCaKeyFile) : IVaultFiles
{
    /// <summary>Linux's limit for one path. It ends a loop of links.</summary>
    private const int LinksMax = 40;

    public string ReadText(string path) => LocalFiles.Instance.ReadText(Approve(path));

    public IReadOnlyList<string> List(string folder) => LocalFiles.Instance.List(Approve(folder));

    /// <summary>Follows links and <c>..</c> one segment at a time, as the kernel does.</summary>
    /// <returns>Null if the path is relative, or cannot be resolved.</returns>
    private static string? Resolve(string path)
    {
        if (!path.StartsWith('/') || path.Contains('\0', StringComparison.Ordinal))
        {
            return null;
        }

        var pending = new Stack<string>(Enumerable.Reverse(path.Split('/')));
        string resolved = "/";
        int links = 0;
        while (pending.TryPop(out string? segment))
        {
            // What has been resolved contains no link, so its parent can be computed from the text.
            string next = Path.GetFullPath(Path.Join(resolved, segment));
            if (new FileInfo(next).LinkTarget is not { } target)
            {
                resolved = next;
                continue;
            }

            if (++links > LinksMax)
            {
                return null;
            }

            resolved = target.StartsWith('/') ? "/" : resolved;
            foreach (string part in Enumerable.Reverse(target.Split('/')))
            {
                pending.Push(part);
            }
        }

        return resolved;
    }

    private static bool IsWithin(string path, string? folder) =>
        folder is not null && (path + "/").StartsWith(folder.TrimEnd('/') + "/", StringComparison.Ordinal);

    /// <summary>The setting may be a relative path, and the file system may ignore case.</summary>
    private bool IsTlsCaKey(string real) => tlsCaKeyFile() is { Length: > 0 } key
        && real.Equals(Resolve(Path.IsPathRooted(key) ? key : Path.Join(Path.GetFullPath("."), key)), StringComparison.OrdinalIgnoreCase);

    /// <returns>The path without links. A refusal does not reveal whether the file exists.</returns>
    private string Approve(string path)
    {
        var refusal = new VaultException($"{path} is not in a folder that connect.vault_credential_dirs of this server allows");
        try
        {
            if (Resolve(path) is not { } real || !folders.Any(folder => IsWithin(real, Resolve(folder))))
            {
                throw refusal;
            }

            return IsTlsCaKey(real) ? throw new VaultException($"{path} is the tls.ca_key_file of this server") : real;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw refusal;
        }
    }
}
