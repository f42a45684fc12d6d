using K8sConsul.Clustering.Members;
using K8sConsul.Mesh;
using K8sConsul.State.Records;

namespace K8sConsul.Clustering.Sync;

/// <summary>
/// Corrects what the agent believes about the catalog by what the catalog says: the first half of a full sync. Pure.
/// </summary>
internal static class SyncComparison
{
    /// <summary>Tagged addresses with this prefix are the servers' own and are taken over.</summary>
    private const string ServerPrefix = "consul-";

    /// <summary>
    /// The snapshot with every sync mark set right. Local state wins, but for what the catalog is allowed to own: tags of
    /// a service with tag override, and tagged addresses of the servers. With <paramref name="deferOutput"/>
    /// (<c>check_update_interval</c> above zero) output that waits for its turn is not compared.
    /// </summary>
    public static LocalSnapshot Reconcile(LocalSnapshot local, NodeInfo node, RemoteNode remote, bool deferOutput)
    {
        LocalSnapshot next = local with { NodeInfoInSync = node.Equals(remote.Info) };
        foreach (LocalService service in local.Services.Values)
        {
            next = remote.Services.TryGetValue(service.Id, out ServiceRecord? there)
                ? next.WithService(Reconcile(service, there, local.ServicesInDoubt.Contains(service.Id)))
                : next.WithService(service with { InSync = false });
        }

        foreach (LocalCheck known in local.Checks.Values)
        {
            // Tags that were taken over from the catalog are the checks' too.
            LocalCheck check = next.Services.TryGetValue(known.ServiceId, out LocalService? owner) && !owner.Record.Tags.SequenceEqual(known.Record.ServiceTags, StringComparer.Ordinal)
                ? known with { Record = known.Record with { ServiceTags = owner.Record.Tags } }
                : known;
            bool same = !local.ChecksInDoubt.Contains(check.Id)
                && !local.ServicesInDoubt.Contains(check.ServiceId)
                && remote.Checks.TryGetValue(check.Id, out CheckRecord? there)
                && Same(AsStoredBy(remote, check), there, compareOutput: !(deferOutput && check.OutputDeferred));
            if (same != check.InSync || !ReferenceEquals(check, known))
            {
                next = next.WithCheck(check with { InSync = same });
            }
        }

        return next with
        {
            // A deletion under way stays until the catalog has confirmed it: the answer may be older than the registration.
            DeletedServices = local.DeletedServices.Union(
                remote.Services.Keys.Where(id => !local.Services.ContainsKey(id) && !string.Equals(id, MemberRecords.ConsulServiceId, StringComparison.Ordinal))),
            DeletedChecks = local.DeletedChecks.SetItems(
                remote.Checks.Values
                    .Where(check => !local.Checks.ContainsKey(check.CheckId) && !string.Equals(check.CheckId, CheckRecord.SerfHealthId, StringComparison.Ordinal))
                    .Select(static check => KeyValuePair.Create(check.CheckId, check.ServiceId))),
        };
    }

    /// <summary>Takes over the tags that the catalog owns, from a read whose token may not see all services.</summary>
    public static LocalSnapshot AdoptTags(LocalSnapshot local, RemoteNode visible)
    {
        LocalSnapshot next = local;
        foreach (LocalService service in local.Services.Values.Where(static service => service.CatalogOwnsTags))
        {
            if (!visible.Services.TryGetValue(service.Id, out ServiceRecord? there))
            {
                continue;
            }

            next = next.WithService(Reconcile(service, there, local.ServicesInDoubt.Contains(service.Id)));
            foreach (LocalCheck check in local.ChecksOf(service.Id))
            {
                next = next.WithCheck(check with { Record = check.Record with { ServiceTags = there.Tags } });
            }
        }

        return next;
    }

    /// <summary>Marks what ACLs denied as out of sync. A comparison would find it, so this is for a full sync that has none.</summary>
    /// <param name="maySucceed">Whether the token of an owner is worth another attempt.</param>
    public static LocalSnapshot RetryDenied(LocalSnapshot local, Func<RegistrationOwner, bool> maySucceed)
    {
        LocalSnapshot next = local;
        foreach (LocalService service in local.Services.Values.Where(it => it.WasDenied && maySucceed(new(it.Token, it.Source))))
        {
            next = next.WithService(service with { InSync = false });
        }

        foreach (LocalCheck check in local.Checks.Values.Where(it => it.WasDenied && maySucceed(new(it.Token, it.Source))))
        {
            next = next.WithCheck(check with { InSync = false });
        }

        return next;
    }

    public static bool Same(LocalCheck local, CheckRecord remote, bool compareOutput) =>
        local.Record.IsSame(compareOutput ? remote : remote with { Output = local.Record.Output });

    private static LocalCheck AsStoredBy(RemoteNode remote, LocalCheck check) =>
        remote.HasOldChecks ? check with { Record = check.Record.ForVersion(FormatVersion.Initial) } : check;

    private static LocalService Reconcile(LocalService local, ServiceRecord remote, bool isInDoubt)
    {
        ServiceRecord adopted = local.Record;
        if (local.CatalogOwnsTags && !adopted.Tags.SequenceEqual(remote.Tags, StringComparer.Ordinal))
        {
            adopted = adopted with { Tags = remote.Tags };
        }

        foreach (TaggedAddress address in remote.TaggedAddresses)
        {
            if (address.Name.StartsWith(ServerPrefix, StringComparison.Ordinal) && !adopted.TaggedAddresses.Contains(address))
            {
                adopted = adopted with
                {
                    TaggedAddresses =
                    [
                        .. adopted.TaggedAddresses.Where(own => own.Name != address.Name).Append(address).OrderBy(static own => own.Name, StringComparer.Ordinal),
                    ],
                };
            }
        }

        bool same = adopted.IsSame(remote);
        return local with
        {
            Record = adopted,
            TagsChanged = local.TagsChanged && !same,
            InSync = same && !isInDoubt,
        };
    }
}
