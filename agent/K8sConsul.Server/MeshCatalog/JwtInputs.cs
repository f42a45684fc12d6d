using K8sConsul.Acl;
using K8sConsul.Mesh;

namespace K8sConsul.Server.MeshCatalog;

/// <summary>Finds the <see cref="ProxyInput.JwtProviders"/> input of a proxy.</summary>
internal static class JwtInputs
{
    /// <param name="users">The proxy's inputs with intentions or routes.</param>
    /// <returns>None if they name no provider that exists, or if the proxy is too old to verify tokens.</returns>
    public static ProxyInput[] Of(ProxyQuery query, IEnumerable<ProxyInput> users, IConfigEntries entries)
    {
        if (query.Format < FormatVersion.Release22)
        {
            return [];
        }

        IEnumerable<string> names = JwtReferences.Of(users.SelectMany(static input => input.Entries));
        ConfigEntry[] providers = [.. names.Select(name => entries.Find(ConfigEntryKinds.JwtProvider, name)).OfType<ConfigEntry>()];
        return providers.Length == 0 ? [] : [new ProxyInput(ProxyInput.JwtProviders, query.Service, providers)];
    }

    /// <summary>Adds the <see cref="PayloadHeaderGuard"/> to the intentions of a proxy that is too old to verify tokens.</summary>
    public static ProxyInput Guarded(ProxyInput input, ProxyQuery query, bool allowsByDefault, IConfigEntries entries) =>
        query.Format < FormatVersion.Release22 && input.Kind is ProxyInput.Intentions or ProxyInput.Link
            ? input with { Entries = PayloadHeaderGuard.AddTo(input.Entries, input.Service, allowsByDefault, entries) }
            : input;

    /// <summary>Consul's rule, by which the token of every proxy may read providers.</summary>
    public static bool AreVisibleTo(Authorizer authorizer) =>
        authorizer.May(AclAccess.Read, AclResource.Mesh, string.Empty) || authorizer.MayAny(AclAccess.Write, AclResource.Service);
}
