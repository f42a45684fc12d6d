using System.Globalization;
using System.Security.Cryptography;
using K8sConsul.Mesh;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>
/// Reads a datacenter through the API that its users call. A comparison of snapshots cannot show what a snapshot omits, or what the two
/// products make of the same record.
/// </summary>
internal sealed class LiveState
{
    private const string Grants = "Description Policies Roles ServiceIdentities NodeIdentities";

    /// <summary>The kinds of config entries that have an effect here, and the first release of Consul that lists each.</summary>
    private static readonly (string Kind, Version Since)[] _entryKinds =
    [
        (ConfigEntryKinds.ProxyDefaults, new(1, 5)),
        (ConfigEntryKinds.ServiceDefaults, new(1, 5)),
        (ConfigEntryKinds.ServiceRouter, new(1, 6)),
        (ConfigEntryKinds.ServiceSplitter, new(1, 6)),
        (ConfigEntryKinds.ServiceResolver, new(1, 6)),
        (ConfigEntryKinds.IngressGateway, new(1, 8)),
        (ConfigEntryKinds.TerminatingGateway, new(1, 8)),
        (ConfigEntryKinds.Mesh, new(1, 10)),
        (ConfigEntryKinds.ExportedServices, new(1, 13)),
    ];

    private readonly DatacenterClient _client;
    private readonly Inventory _items = new([]);

    private LiveState(DatacenterClient client) => _client = client;

    /// <param name="hasAgent">Selects the nodes that are left out, because their agents change them at any time.</param>
    /// <param name="withMesh">Whether to read intentions, which later releases of Consul refuse to list while the mesh is off.</param>
    /// <param name="withCa">Whether to read the CA. Reading it creates it, if there is none yet.</param>
    public static Inventory Read(
        DatacenterClient client, DatacenterSettings settings, Func<string, bool> hasAgent, bool withMesh, bool withCa)
    {
        var state = new LiveState(client);
        client.ReadKeys(state.AddKey);
        state.ReadCatalog(hasAgent);
        state.ReadSessionsAndQueries();
        state.ReadConfigEntries(settings);
        if (settings.HasAcls)
        {
            state.ReadAcls();
        }

        if (withMesh)
        {
            foreach (Fields intention in client.List("connect/intentions"))
            {
                state.Add(ItemId.OfIntention(intention), intention, "ID SourceName DestinationName Action Permissions Description Meta");
            }
        }

        if (withCa)
        {
            state.Add(new ItemId(ItemId.CaConfig, string.Empty), client.Get("connect/ca/roots"), "ActiveRootID TrustDomain");
        }

        return state._items;
    }

    private void AddKey(Fields entry)
    {
        // With their indexes, which an inventory drops under their own names: clients hold them for check-and-set.
        entry["Indexes"] = new Fields { ["Create"] = entry["CreateIndex"], ["Modify"] = entry["ModifyIndex"] };
        entry["Value"] = SHA256.HashData(entry["Value"] as byte[] ?? []);
        Add(new ItemId(ItemId.Key, entry.Text("Key")), entry, "Value Flags Session LockIndex Indexes");
    }

    private void ReadCatalog(Func<string, bool> hasAgent)
    {
        foreach (Fields node in _client.List("catalog/nodes").Where(node => !hasAgent(node.Text("Node"))))
        {
            string name = node.Text("Node");
            Add(new ItemId(ItemId.NodeKind, name, name), node, "ID Address TaggedAddresses Meta");
            Fields services = _client.Get("catalog/node/" + name).Map("Services");
            foreach (Fields service in services.Names.Select(services.Map))
            {
                Add(
                    new ItemId(ItemId.Service, service.Text("ID"), name),
                    service,
                    "Kind Service Tags Address TaggedAddresses Meta Port Ports SocketPath Weights EnableTagOverride Proxy Connect");
            }

            foreach (Fields check in _client.List("health/node/" + name))
            {
                Add(new ItemId(ItemId.Check, check.Text("CheckID"), name), check, "Name Status Notes Output ServiceID");
            }
        }
    }

    private void ReadSessionsAndQueries()
    {
        foreach (Fields session in _client.List("session/list"))
        {
            // The products differ in the field that names a check, but not in its effect.
            string[] checks =
                [.. session.Texts("Checks"), .. session.Texts("NodeChecks"), .. session.Maps("ServiceChecks").Select(c => c.Text("ID"))];
            session["Checks"] = string.Join('\n', new SortedSet<string>(checks, StringComparer.OrdinalIgnoreCase)).ToUpperInvariant();
            Add(new ItemId(ItemId.Session, session.Text("ID")), session, "Name Node LockDelay Behavior TTL Checks");
        }

        foreach (Fields query in _client.List("query"))
        {
            LegacyExport.ConvertFailover(query.Map("Service").Map("Failover"));
            Add(new ItemId(ItemId.Query, query.Text("ID")), query, "Name Session Token Template Service DNS");
        }
    }

    private void ReadConfigEntries(DatacenterSettings settings)
    {
        IEnumerable<string> kinds = _entryKinds.Where(row => settings.Has(row.Since)).Select(static row => row.Kind);
        foreach (Fields entry in kinds.SelectMany(kind => _client.List("config/" + kind)))
        {
            Fields failover = entry.Map("Failover");
            foreach (string subset in failover.Names)
            {
                LegacyExport.ConvertFailover(failover.Map(subset));
            }

            ParseDurations(entry);
            _items.Add(ItemId.OfEntry(entry), entry);
        }
    }

    /// <summary>Releases of Consul differ in whether they show a duration of a config entry as text or as a number.</summary>
    private static void ParseDurations(Fields fields)
    {
        foreach (string name in fields.Names)
        {
            if (name is "ConnectTimeout" or "RequestTimeout" or "IdleTimeout" or "TTL" or "Interval" or "BaseEjectionTime")
            {
                JsonFields.ParseDuration(fields, name);
            }

            foreach (Fields child in fields[name] is Fields map ? [map] : fields.Maps(name))
            {
                ParseDurations(child);
            }
        }
    }

    private void ReadAcls()
    {
        foreach (Fields token in _client.List("acl/tokens"))
        {
            if (DateTimeOffset.TryParse(token.Text("ExpirationTime"), CultureInfo.InvariantCulture, out DateTimeOffset end))
            {
                token["ExpirationTime"] = end.ToUnixTimeSeconds();
            }

            Add(new ItemId(ItemId.Token, token.Text("AccessorID")), token, Grants + " Local AuthMethod ExpirationTime");
        }

        // Each leader writes its own release's rules into the built-in policies.
        IEnumerable<string> policyIds = _client.List("acl/policies").Select(static policy => policy.Text("ID"));
        foreach (string id in policyIds.Where(static id => !Inventory.IsBuiltin(id)))
        {
            Fields policy = _client.Get("acl/policy/" + id);
            Add(new ItemId(ItemId.Policy, policy.Text("Name")), policy, "ID Description Rules Datacenters");
        }

        foreach (Fields role in _client.List("acl/roles"))
        {
            Add(new ItemId(ItemId.Role, role.Text("Name")), role, Grants + " ID");
        }

        foreach (Fields method in _client.List("acl/auth-methods").Select(listed => _client.ReadAuthMethod(listed.Text("Name"))))
        {
            LegacyAcls.ConvertLeeways(method);
            _items.Add(new ItemId(ItemId.AuthMethod, method.Text("Name")), method);
        }

        foreach (Fields rule in _client.List("acl/binding-rules"))
        {
            Add(new ItemId(ItemId.BindingRule, rule.Text("ID")), rule, "AuthMethod Description Selector BindType BindName BindVars");
        }
    }

    /// <param name="names">The fields that are compared, separated by spaces. The others are derived, or differ between releases.</param>
    private void Add(ItemId id, Fields response, string names)
    {
        var item = new Fields();
        foreach (string name in names.Split(' '))
        {
            item[name] = response[name];
        }

        _items.Add(id, item);
    }
}
