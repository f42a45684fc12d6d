using K8sConsul.Mesh;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;
using K8sConsul.State.Joining;
using K8sConsul.State.Radix;
using K8sConsul.State.Records;
using K8sConsul.State.Snapshots;
using K8sConsul.State.Transactions;

namespace K8sConsul.State;

/// <summary>
/// Every table, declared once: its name, its key, how snapshots have its records, and the other ways to find them. Versions of the
/// state, transactions and snapshots go over what is declared here; the order is that of snapshots.
/// </summary>
internal static class Schema
{
    /// <summary>The object of a record, or of a tally's value. Its texts and lists are shared with the command that stored it.</summary>
    private const int RecordBytes = 160;
    private const int CountedBytes = 56;

    private static readonly List<Func<object>> _trees = [];
    private static readonly List<Func<Tables, long>> _recordCounts = [];
    private static readonly List<SnapshotForm> _forms = [];
    private static readonly List<Func<Tables, FormatVersion>> _requiredVersions = [];

    public static readonly Table<NodeRecord> Nodes = Declare<NodeRecord>("nodes", static node => new(node.Node), new RegistrationForm());

    /// <summary>Those that have a UUID, by it.</summary>
    public static readonly Lookup<NodeRecord> NodesById = Declare(Nodes, static node => TableKey.OfAny(node.Id));

    /// <summary>Stand in snapshots with their nodes, as checks do.</summary>
    public static readonly Table<ServiceRecord> Services = Declare<ServiceRecord>("services", static service => new(service.Node, service.Id));

    public static readonly Lookup<ServiceRecord> ServicesByName =
        Declare(Services, static service => new(service.Service, service.Node, service.Id));

    /// <summary>By destination service name: proxies, and instances that are mesh-capable themselves.</summary>
    public static readonly Lookup<ServiceRecord> ServicesByConnect =
        Declare(Services, static service => new(StateTransaction.ConnectTarget(service), service.Node, service.Id));

    public static readonly Table<CheckRecord> Checks = Declare<CheckRecord>("checks", static check => new(check.Node, check.CheckId));

    /// <summary>The service ID is empty for checks of the node.</summary>
    public static readonly Lookup<CheckRecord> ChecksByService =
        Declare(Checks, static check => new(check.Node, check.ServiceId, check.CheckId));

    /// <summary>Without checks of nodes.</summary>
    public static readonly Lookup<CheckRecord> ChecksByServiceName =
        Declare(Checks, static check => TableKey.OfAny(check.ServiceName, check.Node, check.CheckId));

    public static readonly Lookup<CheckRecord> ChecksByStatus = Declare(Checks, static check => new(check.Status, check.Node, check.CheckId));

    public static readonly Table<CoordinateRecord> Coordinates = Declare<CoordinateRecord>(
        "coordinates", static place => new(place.Node, place.Segment), CommandType.CoordinateBatch, CoordinateRecord.Write, CoordinateRecord.Read, inList: true);

    public static readonly Table<TokenRecord> Tokens = Declare<TokenRecord>(
        "acl-tokens", static token => new(token.AccessorId), CommandType.AclTokenSet, TokenRecord.Write, TokenRecord.Read);

    public static readonly Lookup<TokenRecord> TokensBySecret = Declare(Tokens, static token => TableKey.Exact(token.SecretId));

    public static readonly Table<PolicyRecord> Policies = Declare<PolicyRecord>(
        "acl-policies", static policy => new(policy.Id), CommandType.AclPolicySet, PolicyRecord.Write, PolicyRecord.Read);

    public static readonly Lookup<PolicyRecord> PoliciesByName = Declare(Policies, static policy => new(policy.Name));

    public static readonly Table<RoleRecord> Roles = Declare<RoleRecord>(
        "acl-roles", static role => new(role.Id), CommandType.AclRoleSet, RoleRecord.Write, RoleRecord.Read);

    public static readonly Lookup<RoleRecord> RolesByName = Declare(Roles, static role => new(role.Name));

    public static readonly Table<BindingRuleRecord> BindingRules = Declare<BindingRuleRecord>(
        "acl-binding-rules", static rule => new(rule.Id), CommandType.AclBindingRuleSet, BindingRuleRecord.Write, BindingRuleRecord.Read);

    public static readonly Table<AuthMethodRecord> AuthMethods = Declare<AuthMethodRecord>(
        "acl-auth-methods", static method => new(method.Name), CommandType.AclAuthMethodSet, AuthMethodRecord.Write, AuthMethodRecord.Read);

    public static readonly Table<SessionRecord> Sessions = Declare<SessionRecord>(
        "sessions", static session => new(session.Id), CommandType.Session, SessionRecord.Write, SessionRecord.Read);

    public static readonly Lookup<SessionRecord> SessionsByNode = Declare(Sessions, static session => new(session.Node, session.Id));

    public static readonly Lookup<SessionRecord> SessionsByCheck =
        DeclareMany(Sessions, static session => session.CheckIds().Select(check => new TableKey(session.Node, check, session.Id)));

    public static readonly Table<KvRecord> Kv = Declare<KvRecord>(
        "kvs", static entry => TableKey.Exact(entry.Key), CommandType.Kv, KvRecord.Write, KvRecord.Read);

    /// <summary>Locked entries only.</summary>
    public static readonly Lookup<KvRecord> KvBySession =
        Declare(Kv, static entry => entry.Session.Length == 0 ? default : new(entry.Session) { Text = entry.Key });

    /// <summary>By key or deleted prefix.</summary>
    public static readonly Table<TombstoneRecord> Tombstones = Declare<TombstoneRecord>(
        "tombstones", static tombstone => TableKey.Exact(tombstone.Key), CommandType.Tombstone, TombstoneRecord.Write, TombstoneRecord.Read);

    public static readonly KvHistoryTables KvHistory = new();

    public static readonly Table<PreparedQueryRecord> PreparedQueries = Declare<PreparedQueryRecord>(
        "prepared-queries", static query => new(query.Id), CommandType.PreparedQuery, PreparedQueryRecord.Write, PreparedQueryRecord.Read);

    /// <summary>Templates too.</summary>
    public static readonly Lookup<PreparedQueryRecord> PreparedQueriesByName = Declare(PreparedQueries, static query => TableKey.OfAny(query.Name));

    /// <summary>By what the names begin with that they are for, which is nothing for one that is for all.</summary>
    public static readonly Lookup<PreparedQueryRecord> PreparedQueryTemplates =
        Declare(PreparedQueries, static query => query.IsTemplate ? new(query.Name) : default);

    public static readonly Lookup<PreparedQueryRecord> PreparedQueriesBySession =
        Declare(PreparedQueries, static query => TableKey.OfAny(query.Session, query.Id));

    /// <summary>One record, once a leader has written the first.</summary>
    public static readonly Table<AutopilotRecord> Autopilot = Declare<AutopilotRecord>(
        "autopilot-config", static _ => TableKey.Single, CommandType.Autopilot, AutopilotRecord.Write, AutopilotRecord.Read);

    /// <summary>Empty unless servers sign for client agents.</summary>
    public static readonly Table<AgentCaRecord> AgentCas = Declare<AgentCaRecord>(
        "connect-ca-builtin", static authority => new(authority.Id), CommandType.AgentCa, AgentCaRecord.Write, AgentCaRecord.Read);

    public static readonly CaTables Ca = new();

    /// <summary>Snapshots name it by a type of our own, which Consul does not know.</summary>
    public static readonly Table<PeeringRecord> Peerings = Declare<PeeringRecord>(
        "peering", static peering => new(peering.Name), CommandType.Peering, PeeringRecord.Write, PeeringRecord.Read);

    /// <summary>Names are case-sensitive, as they are in ACL rules and certificates.</summary>
    public static readonly Table<ConfigEntry> ConfigEntries = Declare<ConfigEntry>(
        "config-entries",
        static entry => new(entry.Kind) { Text = entry.Name },
        new ConfigEntryForm(CommandType.LegacyIntention),
        new ConfigEntryForm(CommandType.ConfigEntry),
        new ConfigEntryForm(CommandType.ExportedServices));

    public static readonly Lookup<ConfigEntry> IntentionsBySource =
        DeclareMany(ConfigEntries, static entry => SourcesOf(entry).Select(source => new TableKey(source.Name) { Text = entry.Name }));

    /// <summary>The destination is part of the key, because an ID can move from one entry to another.</summary>
    public static readonly Lookup<ConfigEntry> IntentionsById = DeclareMany(
        ConfigEntries,
        static entry => SourcesOf(entry)
            .Where(static source => source.LegacyId.Length > 0)
            .Select(source => new TableKey(source.LegacyId) { Text = entry.Name }));

    public static readonly Table<JoinTokenRecord> JoinTokens = Declare<JoinTokenRecord>(
        "join-tokens", static token => new(token.Id), CommandType.JoinToken, JoinTokenRecord.Write, JoinTokenRecord.Read);

    public static readonly Table<EnrolmentRecord> Enrolments = Declare<EnrolmentRecord>(
        "enrolments", static enrolment => new(enrolment.Node), CommandType.Enrolment, EnrolmentRecord.Write, EnrolmentRecord.Read);

    /// <summary>By the name of a table, or of a part of one.</summary>
    public static readonly Table<IndexRecord> Indexes = Declare<IndexRecord>(
        "index", static index => new(index.Name), CommandType.Index, IndexRecord.Write, IndexRecord.Read);

    public static readonly DerivedTables Derived = new();

    /// <summary>How many trees a version of the state has.</summary>
    public static int TreeCount => _trees.Count;

    public static IReadOnlyList<SnapshotForm> SnapshotForms => _forms;

    /// <summary>New ones for each state: their roots carry watches.</summary>
    public static object[] CreateEmptyTrees() => [.. _trees.Select(static create => create())];

    /// <summary>The highest version that a record in any table requires.</summary>
    public static FormatVersion RequiredVersion(Tables tables) => _requiredVersions.Max(required => required(tables));

    public static long CountRecords(Tables tables) => _recordCounts.Sum(count => count(tables));

    internal static Table<T> Declare<T>(
        string name, Func<T, TableKey> keyOf, CommandType type, RecordWriter<T> write, RecordReader<T> read, bool inList = false)
        where T : class, IVersioned
    {
        Table<T> table = Declare(name, keyOf);
        _forms.Add(new RecordForm<T>(table, type, write, read, inList));
        return table;
    }

    internal static Table<T> Declare<T>(string name, Func<T, TableKey> keyOf, params SnapshotForm[] forms)
        where T : class, IVersioned
    {
        _forms.AddRange(forms);
        var table = new Table<T>(name, AddTree<T>(), keyOf) { BytesOfValue = static _ => RecordBytes };
        _recordCounts.Add(tables => tables.Tree(table).Count);
        _requiredVersions.Add(tables => FormatVersions.RequiredBy(tables.All(table)));
        return table;
    }

    internal static Lookup<T> Declare<T>(Table<T> table, Func<T, TableKey> keyOf)
        where T : class => Add(table, new Lookup<T>(AddTree<T>(), keyOf));

    internal static Lookup<T> DeclareMany<T>(Table<T> table, Func<T, IEnumerable<TableKey>> keysOf)
        where T : class => Add(table, new Lookup<T>(AddTree<T>(), static _ => default) { KeysOf = keysOf });

    /// <summary>A tally that its caller keeps in step.</summary>
    internal static Tally<TValue> DeclareTally<TValue>(Func<TValue, TableKey> keyOf) =>
        new(AddTree<Counted<TValue>>(), keyOf) { BytesOfValue = static _ => CountedBytes };

    /// <summary>A number that its caller keeps in step.</summary>
    internal static Lookup<Sum> DeclareSum() =>
        new(AddTree<Sum>(), static _ => TableKey.Single) { BytesOfValue = static _ => CountedBytes };

    /// <summary>A tally of the values that each record of a table has.</summary>
    internal static Tally<TValue> DeclareTally<T, TValue>(Table<T> table, Func<T, TValue[]> valuesOf, Func<TValue, TableKey> keyOf)
        where T : class
    {
        Tally<TValue> tally = DeclareTally(keyOf);
        table.Derivations = [.. table.Derivations, Update];
        return tally;

        void Update(TableEdits edits, T? before, T? after)
        {
            TValue[] removed = before is null ? [] : valuesOf(before);
            TValue[] added = after is null ? [] : valuesOf(after);
            if (removed.AsSpan().SequenceEqual(added, EqualityComparer<TValue>.Default))
            {
                return;
            }

            // Additions come first, so that a value which stays never seems to be gone.
            foreach (TValue value in added)
            {
                edits.Count(tally, value, +1);
            }

            foreach (TValue value in removed)
            {
                edits.Count(tally, value, -1);
            }
        }
    }

    private static Lookup<T> Add<T>(Table<T> table, Lookup<T> lookup)
        where T : class
    {
        table.Lookups = [.. table.Lookups, lookup];
        return lookup;
    }

    internal static IReadOnlyList<IntentionSource> SourcesOf(ConfigEntry entry) => (entry as ServiceIntentionsEntry)?.Sources ?? [];

    private static int AddTree<T>()
        where T : class
    {
        _trees.Add(static () => RadixTree<T>.CreateEmpty());
        return _trees.Count - 1;
    }
}
