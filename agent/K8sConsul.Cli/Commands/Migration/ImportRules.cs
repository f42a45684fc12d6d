using K8sConsul.Acl;
using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.Server.Certificates;
using K8sConsul.State.Commands;
using K8sConsul.State.Migration;
using K8sConsul.State.Records;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>Finds what a datacenter of HashiCorp's Consul would lose in K8sConsul.</summary>
internal static class ImportRules
{
    private const string NoXds = "K8sConsul has no xDS server";

    /// <returns>The state as our servers will have it.</returns>
    public static Inventory Check(StateArchive archive, Findings findings)
    {
        Inventory restored = TrialRestore.Run(archive.Header, archive.Records, findings);

        // Record by record, because items of the same name in two namespaces replace each other in an inventory.
        foreach (StateRecord record in archive.Records.Where(static record => !PlainKey.Is(record)))
        {
            var single = new Inventory([record]);
            foreach (ItemId id in single.Ids)
            {
                CheckItem(id, single[id], findings);
            }

            // A restore keeps entries that a write would refuse, such as those of API gateways.
            var reader = new MsgPackReader(record.Body.Span);
            if (record.Type == CommandType.ConfigEntry && MeshPack.ReadEntry(ref reader).Normalize().Validate() is { } refusal)
            {
                findings.Add(Severity.Loss, ItemId.OfEntry(record.Decode()), refusal);
            }

            if (record.Type == CommandType.ConnectCaConfig
                && ImportedCaSettings.FindVaultError(CaConfigurationRecord.Read(ref reader)) is { } error)
            {
                findings.Add(Severity.Loss, new ItemId(ItemId.CaConfig, string.Empty), $"the CA could not sign with Vault: {error}");
            }

            if (record.Type == CommandType.ConnectCa)
            {
                CheckRoot(CaRootRecord.Read(ref reader), findings);
            }
        }

        CheckSessions(archive, restored, findings);
        return restored;
    }

    private static void CheckRoot(CaRootRecord root, Findings findings)
    {
        var id = new ItemId(ItemId.CaRoot, root.Id);
        if (ImportedCaSettings.HasParent(root))
        {
            findings.Add(Severity.Note, id, "is not self-signed, so all mesh proxies must be of K8sConsul 2.2 or later");
        }

        if (ImportedCaSettings.HasFurtherCertificates(root))
        {
            findings.Add(Severity.Note, id, "has several certificates; only the first stays trusted, and not the CAs above it");
        }
    }

    private static void CheckItem(ItemId id, Fields item, Findings findings)
    {
        SnapshotImport.CheckTenancy(item, findings);
        foreach (string loss in LossesOf(id.Kind, item))
        {
            findings.Add(Severity.Loss, id, loss);
        }

        if (id.Kind == ItemId.Service && IsProxy(item))
        {
            findings.Add(Severity.Note, id, $"if Envoy runs this proxy, replace it with 'consul connect proxy': {NoXds}");
        }

        if (id.Kind == ItemId.CaConfig && item.Text("Provider") == "vault")
        {
            findings.Add(
                Severity.Note,
                id,
                "no certificate is issued unless the new servers reach Vault 1.11 or later, "
                + "and their connect.vault_credential_dirs names the folders of the CA's credential and TLS files");
        }
    }

    private static bool IsProxy(Fields service) => service.Text("Kind") is ServiceKinds.Sidecar
        or ServiceKinds.ApiGateway or ServiceKinds.IngressGateway or ServiceKinds.MeshGateway or ServiceKinds.TerminatingGateway;

    /// <summary>What is stored, but has no effect.</summary>
    private static IEnumerable<string> LossesOf(string kind, Fields item) => kind switch
    {
        ItemId.Service when item.Text("Kind").Length > 0 && !IsProxy(item) =>
            [$"Envoy cannot run this {GoText.Quote(item.Text("Kind"))}: {NoXds}"],
        ItemId.Service => item.Map("Proxy").Maps("Upstreams").Prepend(item.Map("Proxy")).SelectMany(EnvoySettings),
        ItemId.ConfigEntry => EnvoySettings(item),
        ItemId.CaConfig when item.Text("Provider") is not ("" or "consul" or "vault") =>
            [$"the provider {GoText.Quote(item.Text("Provider"))} is not supported; rotate to the built-in provider first"],
        ItemId.AuthMethod when item.Map("Config").Has("OIDCClientAssertion") =>
            ["logins with OIDCClientAssertion are not supported; set OIDCClientSecret instead"],
        ItemId.AuthMethod when item.Text("Type") is not ("kubernetes" or "jwt" or "oidc") =>
            [$"logins of type {GoText.Quote(item.Text("Type"))} are not supported"],
        ItemId.Policy => RuleText.Read(item.Text("Rules")).Problems.Select(static problem => problem.Message),
        ItemId.Token or ItemId.Role => item.Maps("TemplatedPolicies").SelectMany(static link => UnknownTemplate(link.Text("TemplateName"))),
        ItemId.BindingRule when item.Text("BindType") == "templated-policy" => UnknownTemplate(item.Text("BindName")),
        ItemId.Autopilot when item.Has("RedundancyZoneTag") || item.Has("UpgradeVersionTag") =>
            ["redundancy zones and automated upgrades need Consul Enterprise"],
        _ => [],
    };

    private static IEnumerable<string> UnknownTemplate(string name) =>
        PolicyTemplate.Find(name) is null ? [$"the templated policy {GoText.Quote(name)} grants nothing in K8sConsul"] : [];

    private static IEnumerable<string> EnvoySettings(Fields item) => item.Map("Config").Names
        .Where(static name => name.StartsWith("envoy_", StringComparison.Ordinal))
        .Where(static name => name is not ("envoy_prometheus_bind_addr" or "envoy_stats_tags"))
        .Concat(item.Has("EnvoyExtensions") ? ["EnvoyExtensions"] : [])
        .Select(static name => $"{GoText.Quote(name)} needs Envoy; where it may restrict access, traffic is denied until it is removed");

    /// <summary>After an agent's restart only TTL checks keep their status. The others are critical until they have run.</summary>
    private static void CheckSessions(StateArchive archive, Inventory inventory, Findings findings)
    {
        HashSet<ItemId> probed = [.. inventory.Ids.Where(id => id.Kind == ItemId.Check && inventory[id].Text("Type") is not ("" or "ttl"))];
        foreach (Fields session in archive.All(CommandType.Session))
        {
            IEnumerable<string> checks = [.. session.Texts("NodeChecks"), .. session.Maps("ServiceChecks").Select(c => c.Text("ID"))];
            foreach (ItemId check in checks.Select(id => new ItemId(ItemId.Check, id, session.Text("Node"))).Where(probed.Contains))
            {
                findings.Add(Severity.Note, new ItemId(ItemId.Session, session.Text("ID")), $"may end when the agent restarts its {check}");
            }
        }
    }
}
