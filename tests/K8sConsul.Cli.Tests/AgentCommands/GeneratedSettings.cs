using K8sConsul.Agent.Configuration.Schema;
using K8sConsul.Gossip;

namespace K8sConsul.Cli.Tests.AgentCommands;

/// <summary>One key of the configuration with a value in JSON, or one environment variable with its text.</summary>
/// <param name="Value">Placeholders such as <c>$DIR</c> stand for what belongs to one <see cref="StartSite"/>.</param>
internal sealed record GeneratedSetting(string Key, string Value)
{
    public bool IsVariable => char.IsAsciiLetterUpper(Key[0]);

    public override string ToString() => $"{Key} = {Value}";
}

/// <summary>Good and bad values for every key that <see cref="AgentSchema"/> declares. A new key is covered by its type.</summary>
/// <remarks>
/// A key that makes the agent write a file or call an address must be in <see cref="_chosen"/>, with values inside the test's site.
/// No value is a short timeout, on which a verdict could depend.
/// </remarks>
internal static class GeneratedSettings
{
    /// <summary>A key's separator. A dot would not do, because one key has a dot in its name.</summary>
    public const char Separator = '/';

    /// <summary>Reserved for documentation, so no machine can bind it.</summary>
    private const string Elsewhere = "203.0.113.1";

    private static readonly string[] _texts = Quoted("", "zz!", "0s", "-1s", "1h", "2000000h", "a\\u0000b", new string('n', 400));
    private static readonly string[] _numbers = ["-1", "0", "1", "3", "70000", "4000000000"];
    private static readonly string[] _ports = ["-1", "0", "70000", "$FREE", "$HTTP"];
    private static readonly string[] _advertised = Quoted("", "127.0.0.1", "0.0.0.0", "zz", "{{ GetInterfaceIP `none` }}");
    private static readonly string[] _bound = Quoted("", "127.0.0.1", "zz", "{{ GetInterfaceIP `none` }}", Elsewhere);

    private static readonly string[] _paths = Quoted(
        "", "$DIR/new", "$DIR/", "$DIR/file", "$DIR/file/below", "$DIR/absent/below", "$DIR/data/new", "/proc/absent", "$DIR/a\\u0000b");

    private static readonly string[] _listeners =
    [
        .. _bound,
        .. Quoted("unix://", "unix://$DIR/socket", "unix://$DIR/file", "unix://$DIR/absent/socket", "unix://$DIR/data/socket"),
        .. Quoted("unix://$DIR/" + new string('s', 120)),
    ];

    private static readonly Dictionary<string, string[]> _chosen = Table(
        ("data_dir log_file pid_file ca_file ca_path cert_file key_file ui_dir ui_config/dir", _paths),
        ("backup/path", Quoted("", "$DIR/file/below", "$DIR/a\\u0000b", "$DIR/data/raft/backups")),
        ("backup/copy_command", ["[]", """["$DIR/absent"]""", """["$DIR/absent", "{file}"]""", """["", "{file}"]"""]),
        ("bind_addr client_addr serf_lan serf_wan", _bound),
        ("advertise_addr advertise_addr_wan", _advertised),
        ("addresses/http addresses/https addresses/dns addresses/grpc addresses/grpc_tls addresses/peering", _listeners),
        ("ports/dns ports/http ports/https ports/grpc ports/grpc_tls ports/peering ports/server ports/serf_lan ports/serf_wan", _ports),
        ("unix_sockets/user unix_sockets/group", Quoted("", "root", "0", "no one")),
        ("unix_sockets/mode", Quoted("", "0700", "rw-", "77777777")),
        ("serf_lan_allowed_cidrs serf_wan_allowed_cidrs", ["[]", """["127.0.0.0/8"]""", """["10.0.0.0/8"]""", """["zz"]"""]),
        ("encrypt", Quoted("", "zz", Convert.ToBase64String(new byte[8]), Convert.ToBase64String(new byte[32]))),
        ("log_level", Quoted("warn", "ERROR", "WARNING", "")),
        ("node_id", Quoted("", "zz", "49f0dab9-7784-f993-4a9a-f20cc001760e")),
        ("datacenter domain alt_domain", Quoted("", "zz!", "a..b", "dc2", new string('n', 400))),
        ("acl/default_policy acl/down_policy", Quoted("allow", "deny", "zz")),
        ("acl/enabled", ["true"]),
        ("retry_join retry_join_wan start_join start_join_wan", ["[]", """["provider=none"]"""]),
        ("recursors", ["""["127.0.0.1:$UNUSED"]""", """["127.0.0.1:x"]""", """["0.0.0.0"]"""]),
        ("migration/source", ["[]", """["zz"]"""]),
        ("telemetry/statsd_address telemetry/statsite_address telemetry/dogstatsd_addr", Quoted("", "127.0.0.1:$UNUSED", "127.0.0.1:x")),
        ("http_config/response_headers",
        [
            """{"X-Site": "Bern\t1"}""", """{"X-Site": "Zürich"}""", """{"X-Site": "a\nb"}""", """{"X Site": "a"}""", """{"": "a"}""",
            """{"Content-Length": "x"}""",
        ]),
        ("services",
        [
            """[{"name": "web", "check": {"ttl": "1h"}}]""", """[{"port": 1}]""", """[{"name": "web", "check": {"interval": "1h"}}]""",
        ]),
        ("checks", ["""[{"name": "c", "ttl": "1h"}]""", """[{"name": "c", "ttl": "1h", "service_id": "absent"}]""", """[{"name": "c"}]"""]),
        ("watches", ["[]", """[{"type": "zz"}]""", """[{"type": "key"}]"""]),

        // With a valid facility, the agent would write to the machine's syslog. The site has an invalid one.
        ("enable_syslog", ["true", "false"]),
        ("syslog_facility", Quoted("LOCAL9", "")),
        ("K8SCONSUL_SHUTDOWN_DELAY K8SCONSUL_RESTART_GRACE K8SCONSUL_REGISTRATOR_WAIT", ["0s", "10", "-1s", "100h"]),
        ("K8SCONSUL_DNS_RESERVE", ["true", "false", "yes"]),
        ("K8SCONSUL_NODE_ID_SEED", ["", "seed"]),
        ("OTEL_EXPORTER_OTLP_ENDPOINT", ["", "nonsense"]));

    /// <summary>The single service and check have the keys of the lists, and a test must be able to stop its agent at once.</summary>
    private static readonly string[] _omitted = ["service", "check", "leave_on_terminate"];

    private static readonly (string Key, string[] Values)[] _declared = [.. Leaves(string.Empty, AgentSchema.Root)];
    private static readonly string[] _chosenKeys = [.. _chosen.Keys.Order(StringComparer.Ordinal)];

    /// <summary>The keys with chosen values that the schema does not have.</summary>
    public static IEnumerable<string> UnknownKeys => _chosenKeys
        .Where(static key => !char.IsAsciiLetterUpper(key[0]))
        .Except(_declared.Select(static declared => declared.Key), StringComparer.Ordinal);

    /// <summary>Half of the settings have a key with chosen values, because those decide most starts.</summary>
    public static GeneratedSetting Next(SeededRandom random)
    {
        (string key, string[] values) = _declared[random.Next(_declared.Length)];
        if (random.Next(2) == 0)
        {
            key = _chosenKeys[random.Next(_chosenKeys.Length)];
        }

        values = _chosen.GetValueOrDefault(key, values);
        return new GeneratedSetting(key, values[random.Next(values.Length)]);
    }

    private static IEnumerable<(string Key, string[] Values)> Leaves(string prefix, ObjectSchema schema) => schema.Members
        .Where(member => !_omitted.Contains(prefix + member.Name))
        .SelectMany(member => member.Node is ObjectSchema section
            ? Leaves(prefix + member.Name + Separator, section)
            : [(prefix + member.Name, ValuesOf(member.Node))]);

    private static string[] ValuesOf(SchemaNode node) => node switch
    {
        ScalarSchema { Type: ScalarType.Text } => _texts,
        ScalarSchema { Type: ScalarType.Flag } => ["true", "false"],
        ScalarSchema => _numbers,
        ListSchema list => ["[]", .. ValuesOf(list.Item).Select(static item => $"[{item}]")],
        MapSchema map => ["{}", .. ValuesOf(map.Value).Select(static value => $$"""{"a": {{value}} }""")],
        _ => ["{}"],
    };

    private static string[] Quoted(params string[] texts) => Array.ConvertAll(texts, static text => $"\"{text}\"");

    private static Dictionary<string, string[]> Table(params (string Keys, string[] Values)[] rows) => rows
        .SelectMany(static row => row.Keys.Split(' ').Select(key => KeyValuePair.Create(key, row.Values)))
        .ToDictionary(StringComparer.Ordinal);
}
