using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using K8sConsul.Contracts.Model;
using K8sConsul.Mesh;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.ConfigEntries;

/// <summary>Turns a spec into what Consul's API takes. An unknown field is a <see cref="ReconcileException"/>. Pure.</summary>
public static class SpecTranslation
{
    /// <summary>Fields of an entry that the operator sets. Consul's decoder ignores case and underscores.</summary>
    private static readonly string[] ReservedFields = ["kind", "name", "meta", "createindex", "modifyindex", "hash"];

    private static readonly string[] TenancyFields = ["namespace", "partition"];

    private static readonly ConsulJsonContext StrictJson = new(new JsonSerializerOptions
    {
        PropertyNameCaseInsensitive = true,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        AllowDuplicateProperties = false,
    });

    /// <returns>A normalized and valid entry without metadata.</returns>
    public static ConfigEntry ToEntry(Declaration declaration)
    {
        JsonObject spec = declaration.CopySpec();
        if (ConfigEntryKinds.FixedName(declaration.Kind.EntryKind!) is { } name && declaration.Target != name)
        {
            throw ReconcileException.InvalidSpec($"the name of this resource must be \"{name}\"");
        }

        RefuseFields(spec, "spec", key => ReservedFields.Contains(key.Replace("_", "", StringComparison.Ordinal).ToLowerInvariant()));
        if (declaration.Kind == ResourceKind.Intentions)
        {
            RemoveDestination(spec, declaration.Target);
        }

        spec["Kind"] = declaration.Kind.EntryKind;
        spec["Name"] = declaration.Target;
        try
        {
            ConfigEntry entry = MeshJson.ParseEntry(Encoding.UTF8.GetBytes(spec.ToJsonString())).WithoutTenancy().Normalize();
            return entry.Validate() is { } error ? throw ReconcileException.InvalidSpec(error) : entry;
        }
        catch (MeshFormatException invalid)
        {
            throw ReconcileException.InvalidSpec(invalid.Message);
        }
    }

    public static CatalogRegistration ToRegistration(Declaration declaration, string datacenter)
    {
        JsonObject spec = declaration.CopySpec();
        if (spec["node"] is null || spec["service"] is not JsonObject service || service["name"] is null)
        {
            throw ReconcileException.InvalidSpec("spec.node and spec.service.name are required");
        }

        RefuseFields(spec, "spec", key => key.Equals("checks", StringComparison.OrdinalIgnoreCase));
        RemoveTenancy(spec, "spec");
        RemoveTenancy(service, "spec.service");
        Rename(service, "name", "Service");
        if (spec["check"] is JsonObject check)
        {
            RemoveTenancy(check, "spec.check");
            foreach (string duration in (string[])["interval", "timeout", "deregisterCriticalServiceAfter"])
            {
                Rename(check["definition"] as JsonObject ?? [], duration + "Duration", duration);
            }

            spec.Remove("check");
            spec["Checks"] = new JsonArray(check);
        }

        try
        {
            CatalogRegistration registration = spec.Deserialize(StrictJson.CatalogRegistration)!;
            return string.IsNullOrEmpty(registration.Datacenter) || registration.Datacenter == datacenter
                ? registration
                : throw ReconcileException.InvalidSpec($"spec.datacenter must be that of the ConsulCluster, {datacenter}");
        }
        catch (JsonException invalid)
        {
            string? path = invalid.Path?.TrimStart('$').Replace("Checks[0]", "check", StringComparison.Ordinal);
            throw ReconcileException.InvalidSpec($"spec{path}: unsupported field, or a value of the wrong type");
        }
    }

    private static void RemoveDestination(JsonObject spec, string name)
    {
        if (name.Length == 0 || spec["destination"] is not JsonObject destination)
        {
            throw ReconcileException.InvalidSpec("spec.destination.name is required");
        }

        RemoveTenancy(destination, "spec.destination");
        RefuseFields(destination, "spec.destination", key => key != "name");
        spec.Remove("destination");
    }

    private static void RemoveTenancy(JsonObject part, string path)
    {
        foreach (string field in TenancyFields)
        {
            if (part.Remove(field, out JsonNode? value) && value?.ToString() is not (null or "" or "default"))
            {
                throw ReconcileException.InvalidSpec($"{path}.{field}: Consul {field}s are a feature of Consul Enterprise");
            }
        }
    }

    private static void RefuseFields(JsonObject part, string path, Func<string, bool> isUnknown)
    {
        if (part.Select(field => field.Key).FirstOrDefault(isUnknown) is { } key)
        {
            throw ReconcileException.InvalidSpec($"unknown field \"{path}.{key}\"");
        }
    }

    private static void Rename(JsonObject part, string from, string to)
    {
        if (!part.ContainsKey(to) && part.Remove(from, out JsonNode? value) && value?.ToString() is not (null or ""))
        {
            part[to] = value;
        }
    }
}
