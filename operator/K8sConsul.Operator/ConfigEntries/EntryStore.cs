using System.Runtime.InteropServices;
using System.Text.Json;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Entities;
using K8sConsul.Mesh;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.ConfigEntries;

/// <summary>Config entries. Every change is a check-and-set on the version whose ownership was checked.</summary>
internal sealed class EntryStore(ConsulGateway consul, string server, ConsulCluster cluster) : IResourceStore
{
    private const string DatacenterKey = "consul.hashicorp.com/source-datacenter";
    private const string MigrateAnnotation = "consul.hashicorp.com/migrate-entry";

    /// <summary>Writes go to the primary datacenter, and a replica has other indexes.</summary>
    private readonly QueryOptions _primary = new() { Datacenter = cluster.Spec.Federation?.PrimaryDatacenter };

    private readonly Dictionary<(string Kind, string Name), ConfigEntry> _entries = [];

    public bool Holds(ResourceKind kind) => kind.EntryKind is not null;

    public async Task<List<OwnedObject>> LoadAsync(CancellationToken cancellation)
    {
        List<OwnedObject> owned = [];
        foreach (JsonElement json in await consul.SendAsync(server, ConfigEntryApi.List("", _primary), cancellation))
        {
            ConfigEntry entry = MeshJson.ParseEntry(JsonMarshal.GetRawUtf8Value(json), strict: false);
            _entries[(entry.Kind, entry.Name)] = entry;
            if (IsOurs(entry) && OwnerMeta.OwnerOf(entry.Meta, cluster) is { } owner
                && ResourceKind.All.FirstOrDefault(known => known.EntryKind == entry.Kind) is { } kind)
            {
                ConsulRequest<bool> delete = ConfigEntryApi.Delete(entry.Kind, entry.Name, entry.ModifyIndex, _primary);
                owned.Add(new OwnedObject(kind, entry.Name, owner, stop => consul.SendAsync(server, delete, stop)));
            }
        }

        return owned;
    }

    public async Task<bool> WriteAsync(Declaration declaration, CancellationToken cancellation)
    {
        Dictionary<string, string> meta = OwnerMeta.Of(declaration, cluster);
        meta[DatacenterKey] = cluster.Spec.Datacenter;
        ConfigEntry wanted = SpecTranslation.ToEntry(declaration) with { Meta = meta };
        if (_entries.TryGetValue((wanted.Kind, wanted.Name), out ConfigEntry? stored))
        {
            if (IsSame(stored, wanted))
            {
                return false;
            }

            CheckOwnership(declaration, stored, wanted);
        }

        ConsulRequest<bool> write = ConfigEntryApi.Set(MeshJson.Serialize(wanted), stored?.ModifyIndex ?? 0, _primary);
        return await consul.SendAsync(server, write, cancellation)
            ? true
            : throw new ReconcileException(SyncResult.ConsulError, "the config entry changed during the write, which will be retried");
    }

    private static bool IsSame(ConfigEntry one, ConfigEntry other) => Comparable(one).HasSameContent(Comparable(other));

    private static ConfigEntry Comparable(ConfigEntry entry) =>
        entry is ServiceIntentionsEntry intentions ? intentions.WithoutLegacyIds() : entry.WithoutTenancy();

    private bool IsOurs(ConfigEntry entry) => entry.Meta.GetValueOrDefault(DatacenterKey) == cluster.Spec.Datacenter;

    private void CheckOwnership(Declaration declaration, ConfigEntry stored, ConfigEntry wanted)
    {
        // "consul config write" replaces the metadata too. For an entry that this resource had written, that is drift.
        string? datacenter = stored.Meta.GetValueOrDefault(DatacenterKey);
        if (IsOurs(stored) || (datacenter is null && SyncStatus.WasSynced(declaration, cluster)))
        {
            return;
        }

        if (declaration.Resource.Metadata.Annotation(MigrateAnnotation) != "true")
        {
            string manager = datacenter is null ? "was not written from Kubernetes" : $"is managed in the datacenter {datacenter}";
            throw new ReconcileException(
                "ExternallyManagedConfigError",
                $"the config entry already exists and {manager}. To take it over, set the annotation {MigrateAnnotation}: \"true\"");
        }

        if (!IsSame(stored with { Meta = wanted.Meta }, wanted))
        {
            throw new ReconcileException(
                "MigrationFailedError",
                $"the spec must first match the existing entry: consul config read -kind {stored.Kind} -name '{stored.Name}'");
        }
    }
}
