using K8sConsul.Api;
using K8sConsul.Outside;
using K8sConsul.Server.Settings;
using K8sConsul.Vault;

namespace K8sConsul.Server.Certificates.Vault;

/// <summary>Decides by the server's configuration where the CA may send a credential file, and which socket it may open. Pure.</summary>
/// <remarks>
/// Otherwise <c>operator:write</c> could have a file, such as the servers' service account token, sent to a server of its own, or have
/// requests sent to any socket of the machine.
/// </remarks>
internal sealed class AllowedAddresses(MeshOptions mesh)
{
    /// <summary>Checks the settings of a request. The stored login has passed this check, or comes from files or a snapshot.</summary>
    /// <exception cref="ApiRefusedException">This server does not allow the socket, or the destination of a file.</exception>
    public void CheckChange(VaultSettings given, VaultSettings stored)
    {
        bool hasSameServer = given.HasSameServer(stored);
        if (!hasSameServer && FindSocketError(given) is { } error)
        {
            throw CaSettings.Invalid(error);
        }

        if (given.AuthMethod is not { SendsFiles: true } || (hasSameServer && given.AuthMethod == stored.AuthMethod))
        {
            return;
        }

        if (!IsListed(given.Address))
        {
            throw CaSettings.Invalid($"the auth method sends a file, and connect.vault_addresses of this server lacks {given.Address}");
        }

        // A stored token is no precedent, because any request can store one with any TLS settings.
        bool keepsVerification = hasSameServer && stored.AuthMethod is { SendsFiles: true };
        if (!keepsVerification && FindWeakVerification(given) is { } weakness)
        {
            throw CaSettings.Invalid($"the auth method sends a file, so {weakness}");
        }
    }

    /// <summary>Also for stored settings, because a snapshot that a request restores can name a socket too.</summary>
    /// <returns>Null unless the address is a socket that the server's own configuration does not name.</returns>
    public string? FindSocketError(VaultSettings settings)
    {
        string address = settings.Address;
        return VaultOptions.SocketOf(address) is null || IsListed(address) || address == CaSettings.ReadStored(mesh.CaConfig).Vault.Address
            ? null
            : $"Address is a Unix socket, and connect.vault_addresses of this server lacks {address}";
    }

    /// <returns>Null if the credentials may follow a standby's redirect to the target.</returns>
    public string? FindRedirectError(VaultSettings settings, Uri target) =>
        settings.AuthMethod is not { SendsFiles: true } || mesh.VaultAddresses.Append(settings.Address).Any(one => IsBelow(target, one))
            ? null
            : "the auth method sends a file, and connect.vault_addresses of this server lacks that address";

    private static bool IsBelow(Uri target, string address) =>
        OutsideUrl.TryParse(address, out Uri? url)
        && OutsideUrl.HaveSameOrigin(url, target)
        && target.AbsolutePath.StartsWith(OutsideUrl.Join(url, "v1").AbsolutePath + "/", StringComparison.Ordinal);

    private bool IsListed(string address) => mesh.VaultAddresses.Any(listed => listed.TrimEnd('/') == address.TrimEnd('/'));

    private bool IsListedHost(string name) => mesh.VaultAddresses.Any(
        listed => OutsideUrl.TryParse(listed, out Uri? url) && url.IdnHost.Equals(name, StringComparison.OrdinalIgnoreCase));

    private string? FindWeakVerification(VaultSettings settings) => settings.Tls switch
    {
        _ when !OutsideUrl.TryParse(settings.Address, out Uri? url) || url.Scheme != Uri.UriSchemeHttps => null,
        { SkipVerify: true } => "a request cannot set TLSSkipVerify; set CAFile instead",

        // The system's CAs give anybody a certificate for a name of their own.
        { CaFile: "", CaPath: "", ServerName: not "" } when !IsListedHost(settings.Tls.ServerName) =>
            "TLSServerName needs CAFile or CAPath, or must be a host of connect.vault_addresses",
        _ => null,
    };
}
