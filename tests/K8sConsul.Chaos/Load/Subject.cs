using System.Diagnostics;
using System.Text;
using System.Text.Json;
using K8sConsul.Chaos.Checks;
using K8sConsul.Chaos.Cluster;

namespace K8sConsul.Chaos.Load;

/// <summary>
/// How the items of <see cref="Versions"/> are stored. Each is both a key below one prefix, and an instance of one service. A slot's value
/// is its instance's tag. The head's value is the output of its instance's check, so odd versions change only a check.
/// </summary>
internal sealed record Subject(string Name)
{
    /// <summary>The keys of all subjects are below it.</summary>
    public const string Root = "watched/";

    public static IReadOnlyList<Subject> All { get; } = [new("alpha"), new("beta")];

    public string KeyPrefix => $"{Root}{Name}/";

    /// <summary>It ends where a parameter can follow.</summary>
    public string PathOf(Source source) => source switch
    {
        Source.Keys => $"/v1/kv/{KeyPrefix}?recurse&",
        Source.Health => $"/v1/health/service/{Name}?",
        Source.Catalog => $"/v1/catalog/service/{Name}?",
        _ => throw new UnreachableException(),
    };

    /// <summary>The body of the transaction that writes a version. Its guard comes last, so a failure must undo all the rest.</summary>
    /// <param name="headIndex">The index of the version before.</param>
    public string TransactionFor(int version, ulong headIndex)
    {
        string value = Versions.Text(version);
        string encoded = Convert.ToBase64String(Encoding.UTF8.GetBytes(value));
        var operations = new List<string>();
        if (version == 1)
        {
            operations.Add(Instance("set", Versions.Head, string.Empty));
        }

        if (Versions.WrittenSlot(version) is { } written)
        {
            operations.Add(Key("set", written, encoded));
            operations.Add(Instance("set", written, value));
        }

        if (Versions.DeletedSlot(version) is { } deleted)
        {
            operations.Add(Key("delete", deleted, string.Empty));
            operations.Add(Instance("delete", deleted, string.Empty));
        }

        operations.Add(HeadCheck(value));
        operations.Add(Key("cas", Versions.Head, encoded, headIndex));
        return $"[{string.Join(',', operations)}]";
    }

    /// <summary>The content of a response, in the form of <see cref="Versions.Describe"/>.</summary>
    public string ContentOf(Source source, HttpAnswer answer) => Versions.Describe(source switch
    {
        _ when !answer.IsOk => [],
        Source.Keys => KvEntry.Parse(answer.Body).Select(entry => (entry.Key[KeyPrefix.Length..], entry.Value)),
        Source.Health => answer.Json.EnumerateArray().Select(HealthItem),
        Source.Catalog => answer.Json.EnumerateArray().Select(CatalogItem).Where(item => item.Name != Versions.Head),
        _ => throw new UnreachableException(),
    });

    private (string Name, string Value) HealthItem(JsonElement instance)
    {
        JsonElement service = instance.GetProperty("Service");
        string name = ItemName(service.GetProperty("ID"));
        IEnumerable<JsonElement> values = name == Versions.Head
            ? instance.GetProperty("Checks").EnumerateArray().Select(check => check.GetProperty("Output"))
            : service.GetProperty("Tags").EnumerateArray();
        return (name, string.Join(',', values));
    }

    private (string Name, string Value) CatalogItem(JsonElement instance) =>
        (ItemName(instance.GetProperty("ServiceID")), string.Join(',', instance.GetProperty("ServiceTags").EnumerateArray()));

    private string ItemName(JsonElement serviceId) => serviceId.GetString()![(Name.Length + 1)..];

    private string Key(string verb, string item, string encoded, ulong index = 0) => FormattableString.Invariant($$"""
        { "KV": { "Verb": "{{verb}}", "Key": "{{KeyPrefix}}{{item}}", "Value": "{{encoded}}", "Index": {{index}} } }
        """);

    private string Instance(string verb, string item, string tag) => $$"""
        { "Service": { "Verb": "{{verb}}", "Node": "{{Client.Node}}",
          "Service": { "ID": "{{Name}}-{{item}}", "Service": "{{Name}}", "Tags": ["{{tag}}"] } } }
        """;

    private string HeadCheck(string output) => $$"""
        { "Check": { "Verb": "set", "Check": { "Node": "{{Client.Node}}", "CheckID": "{{Name}}", "Name": "version",
          "ServiceID": "{{Name}}-{{Versions.Head}}", "Status": "passing", "Output": "{{output}}" } } }
        """;
}
