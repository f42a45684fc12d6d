using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using K8sConsul.Template;
using K8sConsul.TemplateRunner.Data;
using K8sConsul.Vault;

namespace K8sConsul.TemplateRunner.Language;

/// <summary>Vault's data as templates see it. The names and the order of the fields are consul-template's.</summary>
internal static class VaultShapes
{
    /// <returns>Null for a write without a response.</returns>
    public static ITemplateObject? View(VaultSecretData secret)
    {
        JsonElement json = secret.Response;
        return Pointer("Secret", json, () =>
        [
            ("RequestID", json.Text("request_id")),
            ("LeaseID", json.Text("lease_id")),
            ("LeaseDuration", SecondsOf(json, "lease_duration")),
            ("Renewable", json.Flag("renewable")),
            ("Data", ToData(json.Member("data")) ?? new Dictionary<string, object?>(StringComparer.Ordinal)),
            ("Warnings", json.Texts("warnings").ToList()),
            ("Auth", Auth(json.Member("auth"))),
            ("WrapInfo", WrapInfo(json.Member("wrap_info"))),
        ]);
    }

    public static ITemplateObject View(VaultCertificateData issued)
    {
        string issuer = issued.CaChain.Count > 0 ? issued.CaChain[0] : string.Empty;
        return new Structure(
            GoType.Struct("dependency.PemEncoded"),
            [("Cert", issued.Certificate), ("Key", issued.Key), ("CA", issuer), ("CAChain", issued.CaChain.ToList())])
        {
            IsOwnData = true,
        };
    }

    private static Structure? Auth(JsonElement json) => Pointer("SecretAuth", json, () =>
    [
        ("ClientToken", json.Text("client_token")),
        ("Accessor", json.Text("accessor")),
        ("Policies", json.Texts("policies").ToList()),
        ("Metadata", ToMap(json.Member("metadata"), static value => value.ToString())),
        ("LeaseDuration", SecondsOf(json, "lease_duration")),
        ("Renewable", json.Flag("renewable")),
    ]);

    private static Structure? WrapInfo(JsonElement json) => Pointer("SecretWrapInfo", json, () =>
    [
        ("Token", json.Text("token")),
        ("TTL", SecondsOf(json, "ttl")),
        ("CreationTime", json.Text("creation_time")),
        ("WrappedAccessor", json.Text("wrapped_accessor")),
    ]);

    private static Structure? Pointer(string name, JsonElement json, Func<(string Name, object? Value)[]> fields) =>
        json.ValueKind == JsonValueKind.Object ? new Structure(GoType.PointerTo(GoType.Struct("dependency." + name)), fields()) : null;

    private static nint SecondsOf(JsonElement json, string name) => (nint)json.Seconds(name).TotalSeconds;

    /// <summary>Each call gets maps of its own, because some functions change a map. The parser bounds the depth.</summary>
    private static object? ToData(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object => ToMap(json, ToData),
        JsonValueKind.Array => json.EnumerateArray().Select(ToData).ToList(),
        JsonValueKind.String => json.GetString(),
        JsonValueKind.Number => new JsonNumber(json.GetRawText()),
        JsonValueKind.True or JsonValueKind.False => json.GetBoolean(),
        _ => null,
    };

    private static Dictionary<string, T> ToMap<T>(JsonElement json, Func<JsonElement, T> convert)
    {
        var map = new Dictionary<string, T>(StringComparer.Ordinal);
        if (json.ValueKind == JsonValueKind.Object)
        {
            foreach (JsonProperty member in json.EnumerateObject())
            {
                map[member.Name] = convert(member.Value);
            }
        }

        return map;
    }

    private sealed class Structure(GoType type, (string Name, object? Value)[] fields) : ITemplateObject
    {
        public GoType Type => type;

        public IReadOnlyList<string> FieldNames { get; } = [.. fields.Select(static one => one.Name)];

        /// <summary>The method <c>Data</c> returns the structure itself, so <c>.Data.Cert</c> equals <c>.Cert</c>.</summary>
        public bool IsOwnData { get; init; }

        public bool TryGetField(string name, out object? value)
        {
            int at = Array.FindIndex(fields, one => one.Name == name);
            value = at < 0 ? null : fields[at].Value;
            return at >= 0;
        }

        public bool TryGetMethod(string name, [NotNullWhen(true)] out TemplateFunction? method)
        {
            method = IsOwnData && name == "Data" ? TemplateFunction.Create<object?>(() => this) : null;
            return method is not null;
        }
    }
}
