using System.Text;
using static K8sConsul.Go.GoText;

namespace K8sConsul.Mesh.Rules;

/// <summary>The building blocks of validation. A rule returns its error or null, so rules are chained with <c>??</c>.</summary>
internal static class CommonRules
{
    public const int MetaValueBytesMax = 512;

    private const int MetaPairsMax = 64;
    private const int MetaKeyBytesMax = 128;
    private const int NameLengthMax = 512;

    public static string? Entry(ConfigEntry entry) =>
        When(entry.Name.Length == 0, "Name is required")
        ?? Name("Name", entry.Name)
        ?? (ConfigEntryKinds.FixedName(entry.Kind) is { } only && entry.Name != only
            ? $"invalid name ({Quote(entry.Name)}), only {Quote(only)} is supported as the name of an entry of this kind"
            : null)
        ?? Each(entry.RelatedServices(), static service => Name("Service", service))

        // Earlier releases accepted exported-services with any metadata.
        ?? (entry is ExportedServicesEntry ? null : Meta("Meta", entry.Meta));

    /// <summary>Names become keys of the state store and parts of log lines.</summary>
    public static string? Name(string field, string name) =>
        When(name.Length > NameLengthMax, $"{field} exceeds maximum length {NameLengthMax}")
        ?? When(name.Any(char.IsControl), $"{field} must not contain control characters");

    public static string? Meta(string field, IReadOnlyDictionary<string, string> meta) =>
        When(meta.Count > MetaPairsMax, $"{field} exceeds maximum element count {MetaPairsMax}")
        ?? Each(meta, pair =>
            Length($"{field} key {Quote(pair.Key)}", pair.Key, MetaKeyBytesMax)
            ?? Length($"{field} value for key {Quote(pair.Key)}", pair.Value, MetaValueBytesMax));

    public static string? Length(string field, string text, int bytesMax) =>
        When(Encoding.UTF8.GetByteCount(text) > bytesMax, $"{field} exceeds maximum length {bytesMax}");

    public static string? When(bool broken, string error) => broken ? error : null;

    public static string? Within(string prefix, string? error) => error is null ? null : prefix + error;

    public static string? Each<T>(IEnumerable<T> items, Func<T, string?> rule) => Each(items, (item, _) => rule(item));

    public static string? Each<T>(IEnumerable<T> items, Func<T, int, string?> rule) =>
        items.Select(rule).FirstOrDefault(static error => error is not null);

    public static string? Unique<T>(IEnumerable<T> items, Func<T, string> error)
    {
        HashSet<T> seen = [];
        return Each(items, item => seen.Add(item) ? null : error(item));
    }

    /// <summary>An empty value is always allowed: it selects the default.</summary>
    public static string? OneOf(string field, string value, ValueSet allowed) =>
        value.Length == 0 || allowed.Contains(value)
            ? null
            : $"invalid value for {field}: {Quote(value)}; expected one of {string.Join(", ", allowed.Names)}";

    public static string? Protocol(string field, string protocol) => OneOf(field, protocol, ServiceProtocols.All);

    public static string? NotNegative(string field, long? value) => When(value < 0, $"{field} cannot be negative");

    public static string? Between(string field, int? value, int min, int max) =>
        When(value < min || value > max, $"{field} must be between {min} and {max}, not {value}");

    public static string? Port(string field, int port) => Between(field, port, 1, ushort.MaxValue);

    public static string? Unenforced(string field, bool isSet) => When(isSet, $"{field} is not supported: the proxy would not enforce it");

    public static int CountSet(params ReadOnlySpan<string> values) => values.Length - values.Count(string.Empty);
}
