using K8sConsul.Contracts.GoJson;
using K8sConsul.Filter;
using K8sConsul.State.Records;

namespace K8sConsul.Api.Json;

/// <summary>Generated for each record: <c>Write</c> and <c>Read…</c> for its JSON, and <c>With…</c> for its filter selectors.</summary>
[ApiRecords(typeof(RegisterRequest), typeof(NodeRecord), typeof(TaggedAddress), typeof(PreparedQueryRecord))]
public static partial class ApiFields
{
    [JsonLayout(Except = "Meta")]
    public static partial void WriteCatalogRowMembers(GoJsonWriter json, NodeRecord value, JsonForm form);

    [JsonLayout(Prefix = "Service", First = "Tags Address TaggedAddresses Weights", Except = "Kind ID Service PeerName")]
    public static partial void WriteCatalogRowMembers(GoJsonWriter json, ServiceRecord value, JsonForm form);

    [JsonLayout(First = "Kind ID Service Tags Meta Port Ports Address SocketPath", Except = "Proxy Connect")]
    public static partial void WriteAgentMembers(GoJsonWriter json, ServiceRecord value, JsonForm form);

    [JsonLayout(Except = "Interval Timeout Definition")]
    public static partial void WriteAgentMembers(GoJsonWriter json, CheckRecord value, JsonForm form);

    private static FilterSchema<T> AddressMap<T>(this FilterSchema<T> schema, string name, Func<T, IReadOnlyList<TaggedAddress>> read) =>
        schema.ObjectMap(
            name,
            row => read(row).ToDictionary(static address => address.Name, StringComparer.Ordinal),
            new FilterSchema<TaggedAddress>().WithTaggedAddress(static address => address, static field => field));
}

/// <summary>How an endpoint shows empty values; Consul's endpoints differ in this.</summary>
[Flags]
public enum JsonForm
{
    None = 0,

    /// <summary>An empty list of strings is <c>null</c>.</summary>
    NullForEmptyList = 1,

    /// <summary>A missing map is <c>{}</c>.</summary>
    EmptyForNullMap = 2,

    /// <summary>See <see cref="FieldAttribute.OmitEmptyAtAgent"/>.</summary>
    Agent = 4,

    /// <summary>Newer fields are left out while empty, because an older release refuses members that it does not know.</summary>
    ForOlderReaders = 8,
}

/// <summary>Generates JSON and filter code for these records and all records inside them.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class ApiRecordsAttribute(params Type[] records) : Attribute
{
    public Type[] Records => records;
}

/// <summary>Generates a method that writes a record's members in another order, without braces and Raft indexes.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class JsonLayoutAttribute : Attribute
{
    /// <summary>
    /// The fields to write first, separated by spaces. All others follow in declaration order, so a new field needs no change here.
    /// </summary>
    public string First { get; set; } = string.Empty;

    public string Except { get; set; } = string.Empty;

    public string Prefix { get; set; } = string.Empty;
}
