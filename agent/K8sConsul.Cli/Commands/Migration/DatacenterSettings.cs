using System.Globalization;
using System.Text.Json;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>The settings of a server that decide what its state means. No snapshot contains them.</summary>
/// <param name="AclDefault"><c>allow</c> or <c>deny</c>; <c>allow</c> without ACLs.</param>
/// <param name="IntentionDefault">What holds where no intention matches.</param>
internal sealed record DatacenterSettings(string Name, bool HasAcls, string AclDefault, string IntentionDefault)
{
    /// <summary>Without a limit, Consul shows -1 or the largest number.</summary>
    private const double NoRate = 1e100;

    public string Version { get; init; } = string.Empty;

    public string NodeId { get; init; } = string.Empty;

    public bool IsK8sConsul { get; init; }

    public bool HasMesh { get; init; }

    public bool HasKeyListPolicy { get; init; }

    /// <summary>Whether it is one of our servers with <c>migration.source</c>.</summary>
    public bool HasSource { get; init; }

    /// <summary>How many requests the server takes from one address at a time, if it has no HTTPS port and thus no HTTP/2.</summary>
    public int? PlainRequestsMax { get; init; }

    /// <summary>The server's <c>limits.rpc_rate</c>, which applies to the requests at its HTTP API; null for none.</summary>
    public double? RpcRate { get; init; }

    public bool AllowsAutoEncrypt { get; init; }

    public static DatacenterSettings Of(AgentSelf self, bool isK8sConsul)
    {
        // Later releases of Consul have the ACL settings in a section.
        string Setting(string name) =>
            (Find(self.DebugConfig, name) ?? Find(Find(self.DebugConfig, "ACLResolverSettings"), name))?.ToString() ?? string.Empty;
        int Number(string name) => int.TryParse(Setting(name), CultureInfo.InvariantCulture, out int number) ? number : 0;

        bool hasAcls = Setting("ACLsEnabled") == bool.TrueString;
        string aclDefault = !hasAcls || Setting("ACLDefaultPolicy") == "allow" ? "allow" : "deny";
        string intentionDefault = Setting("DefaultIntentionPolicy") is { Length: > 0 } own ? own : aclDefault;
        return new DatacenterSettings(self.Config.Datacenter, hasAcls, aclDefault, intentionDefault)
        {
            Version = self.Config.Version,
            NodeId = self.Config.NodeID,
            IsK8sConsul = isK8sConsul,
            HasSource = self.Member?.Tags.ContainsKey(Gossip.ConsulTags.MigrationTag) == true,
            PlainRequestsMax = Number("HTTPSPort") <= 0 && Number("HTTPMaxConnsPerClient") is > 0 and int limit ? limit : null,
            RpcRate = double.TryParse(Setting("RPCRateLimit"), CultureInfo.InvariantCulture, out double rate) && rate is >= 0 and < NoRate
                ? rate
                : null,
            AllowsAutoEncrypt = Setting("AutoEncryptAllowTLS") == bool.TrueString,
            HasMesh = Setting("ConnectEnabled") == bool.TrueString,
            HasKeyListPolicy = hasAcls && Setting("ACLEnableKeyListPolicy") == bool.TrueString,
        };
    }

    /// <summary>Whether the server has the API of this release of Consul. A version that cannot be read counts as new.</summary>
    public bool Has(Version release) =>
        IsK8sConsul || !System.Version.TryParse(string.Join('.', Version.Split('.').Take(2)), out Version? own) || own >= release;

    public void CheckTarget(DatacenterSettings target, Findings findings)
    {
        (string Key, bool Differs)[] keys =
        [
            ("datacenter", Name != target.Name),
            ("acl.enabled", HasAcls != target.HasAcls),
            ("acl.default_policy", AclDefault != target.AclDefault),
            ("acl.enable_key_list_policy", HasKeyListPolicy != target.HasKeyListPolicy),

            // An export carries the default as an intention.
            ("default_intention_policy", AclDefault == target.AclDefault
                && target.IntentionDefault != IntentionDefault
                && (target.IsK8sConsul || target.IntentionDefault != AclDefault)),
        ];
        foreach ((string key, _) in keys.Where(static key => key.Differs))
        {
            findings.Add(Severity.Blocker, $"{key} differs between source and target; configure the target like the source");
        }

        if (HasMesh && !target.HasMesh)
        {
            findings.Add(
                Severity.Note,
                "the service mesh is off on the target, so its intentions are not tested; set connect.enabled if you use the mesh");
        }
    }

    public override string ToString() => $"datacenter {GoText.Quote(Name)} ({(IsK8sConsul ? "K8sConsul" : "Consul " + Version)})";

    private static JsonElement? Find(JsonElement? section, string name) =>
        section is { ValueKind: JsonValueKind.Object } map && map.TryGetProperty(name, out JsonElement value) ? value : null;
}
