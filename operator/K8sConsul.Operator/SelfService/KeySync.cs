using System.Text;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Acl;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Model;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.SelfService;

/// <summary>Brings keys in line with the ConsulKeys resources.</summary>
/// <remarks>
/// A key has no place for an owner mark. The status lists a key before it is first written, and only listed keys are ever deleted.
/// </remarks>
internal sealed class KeySync(SyncContext context)
{
    /// <summary>Keeps a resource with deletionPolicy Delete, and so its list of keys, until the keys are deleted.</summary>
    public const string Finalizer = "k8sconsul.io/delete-keys";

    private const string SourceLabel = "k8sconsul.io/keys-source";

    /// <summary>The oldest resource that declares each key.</summary>
    private readonly Dictionary<string, ObjectKey> _claims = new(StringComparer.Ordinal);

    public static bool DeletesKeys(ConsulKeys resource) =>
        resource.Spec is { Mode: ConsulKeysSpec.Enforce, DeletionPolicy: ConsulKeysSpec.Delete };

    public async Task RunAsync()
    {
        // All claims come before any write, so that a key which moves to another resource is not deleted in between.
        List<(Declared Declared, Func<Task> Write)> writes = [];
        foreach ((Declared declared, ConsulKeys resource) in context.All<ConsulKeys>(withDeleting: true))
        {
            if (declared.IsDeleting)
            {
                writes.Add((declared, () => FinalizeAsync(declared, resource)));
            }
            else if (await PrepareAsync(declared, resource) is { } write)
            {
                writes.Add((declared, write));
            }
        }

        // Mirrors come last, because only they list a prefix, which can be slow.
        await context.ForEachAsync(writes.Where(one => !IsMirror(one.Declared)), one => context.TryAsync(one.Declared, one.Write));
        await context.ForEachAsync(writes.Where(one => IsMirror(one.Declared)).GroupBy(one => ConfigMapOf(one.Declared)), async rivals =>
        {
            // Of the mirrors that name one ConfigMap, the oldest comes first.
            foreach ((Declared declared, Func<Task> write) in rivals)
            {
                await context.TryAsync(declared, write);
            }
        });
    }

    private static ObjectKey ConfigMapOf(Declared mirror) =>
        new(mirror.Key.Namespace, ((ConsulKeys)mirror.Resource).Spec.ConfigMapName ?? mirror.Key.Name);

    private static bool IsMirror(Declared declared) => declared.Resource is ConsulKeys { Spec.Mode: ConsulKeysSpec.Mirror };

    private static ReconcileException Missing(string kind, string name) => new(Reasons.Waiting, $"the {kind} {name} does not exist");

    /// <returns>Null if the resource is refused.</returns>
    private async Task<Func<Task>?> PrepareAsync(Declared declared, ConsulKeys resource)
    {
        Func<Task>? write = null;
        if (declared.Passes(() => KeyRules.Check(resource.Spec, context.GrantOf(declared))))
        {
            await context.TryAsync(declared, async () =>
            {
                if (resource.Spec.Mode == ConsulKeysSpec.Mirror)
                {
                    write = () => new KeyMirror(context).WriteAsync(declared, resource);
                    return;
                }

                Dictionary<string, byte[]> values = KeyRules.Expand(resource.Spec.Prefix, await ValuesOfAsync(resource));
                Claim(declared, values.Keys);
                write = () => WriteAsync(declared, resource, values);
            });
        }

        if (write is null)
        {
            // A mistake in a resource does not hand its keys to a newer one.
            foreach (string key in RecordedKeys(declared, resource))
            {
                _claims.TryAdd(key, declared.Key);
            }
        }

        return write;
    }

    private void Claim(Declared declared, IReadOnlyCollection<string> keys)
    {
        if (keys.FirstOrDefault(_claims.ContainsKey) is { } taken)
        {
            throw new ReconcileException(Reasons.Duplicate, $"the older ConsulKeys {_claims[taken]} already has the key \"{taken}\"");
        }

        foreach (string key in keys)
        {
            _claims[key] = declared.Key;
        }
    }

    /// <summary>Those in the status that were written to this cluster, and that the namespace can still write.</summary>
    private IEnumerable<string> RecordedKeys(Declared declared, ConsulKeys resource)
    {
        AccessGrant grant = context.GrantOf(declared);
        IList<string>? keys = resource.Status?.Cluster == ObjectKey.Of(context.Cluster).ToString() ? resource.Status.Keys : null;
        return (keys ?? []).Where(key => grant.Allows(AclRule.One(AclResource.Key, key, AclAccess.Write)));
    }

    private async Task<IEnumerable<(string Name, byte[] Value)>> ValuesOfAsync(ConsulKeys resource)
    {
        NamedObjects objects = context.Memory.Objects;
        if (resource.Spec.From?.Secret is { } secretName)
        {
            // Without the label, the right to create this resource would be the right to read every Secret of the namespace.
            V1Secret? secret = await objects.GetAsync(resource, KubeResources.Secrets, secretName, context.CancellationToken);
            return secret?.Metadata.Label(SourceLabel) == "true"
                ? AsKeys(Binary(secret.Data))
                : throw Missing("Secret", $"{secretName} with the label {SourceLabel}: \"true\"");
        }

        if (resource.Spec.From?.ConfigMap is { } name)
        {
            V1ConfigMap map = await objects.GetAsync(resource, KubeResources.ConfigMaps, name, context.CancellationToken)
                ?? throw Missing("ConfigMap", name);
            return AsKeys(Text(map.Data).Concat(Binary(map.BinaryData)));
        }

        return Text(resource.Spec.Data);

        static IEnumerable<(string, byte[])> Text(IDictionary<string, string>? data) =>
            data?.Select(entry => (entry.Key, Encoding.UTF8.GetBytes(entry.Value))) ?? [];

        static IEnumerable<(string, byte[])> Binary(IDictionary<string, byte[]>? data) =>
            data?.Select(entry => (entry.Key, entry.Value ?? [])) ?? [];

        static IEnumerable<(string, byte[])> AsKeys(IEnumerable<(string Name, byte[] Value)> entries) =>
            entries.Select(entry => (KeyRules.KeyOf(entry.Name), entry.Value));
    }

    private async Task WriteAsync(Declared declared, ConsulKeys resource, Dictionary<string, byte[]> values)
    {
        bool isEnforced = resource.Spec.Mode == ConsulKeysSpec.Enforce;
        string[] recorded = isEnforced ? [.. RecordedKeys(declared, resource)] : [];
        await declared.SetFinalizerAsync(Finalizer, DeletesKeys(resource), context.CancellationToken);
        if (isEnforced && values.Keys.Except(recorded, StringComparer.Ordinal).Any())
        {
            IEnumerable<string> all = recorded.Union(values.Keys, StringComparer.Ordinal).Order(StringComparer.Ordinal);
            var status = new JsonObject
            {
                ["cluster"] = ObjectKey.Of(context.Cluster).ToString(),
                ["keys"] = new JsonArray([.. all.Select(key => (JsonNode)key)]),
            };
            await declared.PatchStatusAsync(status, context.CancellationToken);
        }

        List<string> locked = await SetAsync(resource.Spec, values);
        locked.AddRange(await DeleteAsync(recorded));
        await new KeyMirror(context).DeleteFormerAsync(resource, inUse: resource.Spec.From?.ConfigMap);
        if (locked.Count > 0)
        {
            declared.Fail("Locked", $"a session holds \"{locked[0]}\", which is changed once the lock is released");
        }

        declared.Observed = new ConsulKeysStatus
        {
            Count = values.Count,
            Keys = isEnforced ? [.. values.Keys.Union(locked, StringComparer.Ordinal).Order(StringComparer.Ordinal)] : null,
        };
    }

    /// <returns>The keys that were left alone because a session holds them.</returns>
    private async Task<List<string>> SetAsync(ConsulKeysSpec spec, Dictionary<string, byte[]> values)
    {
        List<string> locked = [];
        List<TxnKvOperation> operations = [];
        List<string> existing = [];
        await foreach (KvPair stored in KeyTransactions.ReadAsync(context, values.Keys))
        {
            existing.Add(stored.Key);
            Plan(stored.Key, stored);
        }

        foreach (string key in values.Keys.Except(existing, StringComparer.Ordinal))
        {
            Plan(key, stored: null);
        }

        if (operations.Count > 0)
        {
            await KeyTransactions.ApplyAsync(context, operations);
        }

        return locked;

        void Plan(string key, KvPair? stored)
        {
            if (!KeyRules.NeedsWrite(spec.Mode, values[key], stored))
            {
                return;
            }

            if (stored?.Session is { Length: > 0 })
            {
                locked.Add(key);
                return;
            }

            // The flags belong to applications.
            (ulong flags, ulong index) = (stored?.Flags ?? 0, stored?.ModifyIndex ?? 0);
            operations.Add(new TxnKvOperation { Verb = "cas", Key = key, Value = values[key], Flags = flags, Index = index });
        }
    }

    /// <summary>Deletes those of the keys that no resource declares.</summary>
    /// <returns>The keys that were left alone because a session holds them.</returns>
    private async Task<List<string>> DeleteAsync(IEnumerable<string> keys)
    {
        List<string> locked = [];
        foreach (string key in keys.Where(key => !_claims.ContainsKey(key)))
        {
            KvPair? stored = await context.SendAsync(KvApi.Get(key));
            if (stored?.Session is { Length: > 0 })
            {
                locked.Add(key);
            }
            else if (stored is not null)
            {
                var delete = new TxnKvOperation { Verb = "delete-cas", Key = key, Index = stored.ModifyIndex };
                await KeyTransactions.ApplyAsync(context, [delete]);
            }
        }

        return locked;
    }

    /// <summary>A key that a session holds stays, because a lock must not keep a namespace from being deleted.</summary>
    private async Task FinalizeAsync(Declared declared, ConsulKeys resource)
    {
        if (DeletesKeys(resource))
        {
            await DeleteAsync(RecordedKeys(declared, resource));
        }

        await declared.SetFinalizerAsync(Finalizer, isWanted: false, context.CancellationToken);
    }
}
