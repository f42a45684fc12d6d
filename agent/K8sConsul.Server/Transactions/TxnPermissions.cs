using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Server.Catalog;
using K8sConsul.State.Commands;

namespace K8sConsul.Server.Transactions;

/// <summary>
/// The permissions that the operations of a transaction require. Plain reads are always allowed, and results that the token may not see are
/// filtered out. KV operations that assert a condition reveal information by failing, so they are authorized beforehand.
/// </summary>
internal static class TxnPermissions
{
    /// <returns>The reason why the token may not perform a KV operation; null if it may, and for all other operations.</returns>
    public static string? Refuse(Authorizer authorizer, TxnOperation operation)
    {
        if (operation is TxnSettingsCheck { Prefix: var prefix })
        {
            return authorizer.MayBelow(AclAccess.Read, AclResource.Key, prefix)
                ? null
                : AclDenial.Refusal(authorizer, AclAccess.Read, AclResource.Key, prefix).Message;
        }

        if (operation is not TxnKvOperation { Verb: not (KvVerb.Get or KvVerb.GetTree), Entry.Key: var key })
        {
            return null;
        }

        AclAccess access = KvVerb.IsWrite(operation.Verb) ? AclAccess.Write : AclAccess.Read;
        bool isAllowed = operation.Verb == KvVerb.DeleteTree
            ? authorizer.MayBelow(access, AclResource.Key, key)
            : authorizer.May(access, AclResource.Key, key);
        return isAllowed ? null : AclDenial.Refusal(authorizer, access, AclResource.Key, key).Message;
    }

    /// <returns>An error for each catalog write that the token may not perform.</returns>
    public static List<TxnError> Refuse(CatalogAuthorizer catalog, IReadOnlyList<TxnOperation> operations)
    {
        var errors = new List<TxnError>();
        for (int i = 0; i < operations.Count; i++)
        {
            try
            {
                if (operations[i] is TxnCatalogOperation { Verb: not CatalogVerb.Get } write)
                {
                    catalog.Operation(write);
                }
            }
            catch (ApiRefusedException refused)
            {
                errors.Add(new TxnError(i, refused.Message));
            }
        }

        return errors;
    }

    public static bool MayRead(Authorizer authorizer, TxnResult row) => row switch
    {
        { Kv: { } entry } => authorizer.May(AclAccess.Read, AclResource.Key, entry.Key),
        { Node: { } node } => authorizer.May(AclAccess.Read, AclResource.Node, node.Node),
        { Service: { } service } => authorizer.May(AclAccess.Read, AclResource.Service, service.Service),
        { Check: { ServiceName.Length: > 0 } check } => authorizer.May(AclAccess.Read, AclResource.Service, check.ServiceName),
        { Check: { } check } => authorizer.May(AclAccess.Read, AclResource.Node, check.Node),
        _ => throw new System.Diagnostics.UnreachableException(),
    };
}
