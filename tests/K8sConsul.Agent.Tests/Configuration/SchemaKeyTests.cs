using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.RegularExpressions;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.Agent.Configuration.Schema;
using K8sConsul.Hcl;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Tests.Configuration;

/// <summary>
/// No key of the configuration is ignored in silence. Testdata/keys.txt has a line for each, with the place where it takes effect: a property of
/// <see cref="RuntimeConfig"/> that the agent reads, a refusal, or a warning. A key may do nothing only where the line says why.
/// </summary>
/// <remarks>Method: each key is given values that are not its default, and what changes is compared with the table.</remarks>
public sealed class SchemaKeyTests
{
    private const string Nothing = "nothing";

    /// <summary>Keys whose section needs more than the key itself.</summary>
    private static readonly (string Prefix, string Context)[] _contexts =
    [
        ("services[].proxy.upstreams[].", "name = \"s\" kind = \"connect-proxy\" port = 1 proxy { destination_service_name = \"d\" upstreams = [{ destination_name = \"u\" local_bind_port = 5 @ }] }"),
        ("services[].proxy.expose.paths[].", "name = \"s\" kind = \"connect-proxy\" port = 1 proxy { destination_service_name = \"d\" expose { paths = [{ path = \"/p\" local_path_port = 5 listener_port = 6 @ }] } }"),
        ("services[].proxy.", "name = \"s\" kind = \"connect-proxy\" port = 1 proxy { destination_service_name = \"d\" @ }"),
        ("services[].checks[].", "name = \"s\" checks = [{ @ }]"),
        ("services[].kind", "name = \"s\" port = 1 @"),
        ("services[].", "name = \"s\" @"),
        ("checks[].", "@"),
        ("segments[].port", "@"),
        ("segments[].", "port = 1 @"),
    ];

    /// <summary>Keys that mean something only beside others.</summary>
    private static readonly (string Key, string Beside)[] _companions =
    [
        ("advertise_reconnect_timeout", "server = false"),
        ("audit.enabled", "acl { enabled = true } audit { sink { x { path = \"x7\" } } }"),
        ("audit.sink", "acl { enabled = true } audit { enabled = true }"),
        ("auto_encrypt.follow_ca", "server = false verify_server_hostname = true auto_encrypt { tls = true }"),
        ("auto_encrypt.tls", "server = false"),
        ("connect.enable_mesh_gateway_wan_federation", "connect { enabled = true }"),
        ("primary_gateways", "primary_datacenter = \"other\""),
    ];

    [Fact]
    public void Every_key_takes_effect_or_is_answered_for()
    {
        var table = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (string line in File.ReadLines(Testdata.PathOf("keys.txt")))
        {
            table.Add(line[..line.IndexOf(": ", StringComparison.Ordinal)], line[(line.IndexOf(": ", StringComparison.Ordinal) + 2)..]);
        }

        string sources = ReadSources();
        var different = new StringBuilder();
        foreach ((string key, SchemaNode node) in KeysOf(AgentSchema.Root, string.Empty))
        {
            string place = PlaceOf(key, node, sources);
            table.Remove(key, out string? told);
            if (!string.Equals(told, place, StringComparison.Ordinal)
                && !(place is Nothing && told?.StartsWith(Nothing + ", as ", StringComparison.Ordinal) == true))
            {
                different.Append(CultureInfo.InvariantCulture, $"{key}: {place}\n");
            }
        }

        Assert.True(different.Length == 0, $"keys.txt should say\n{different}");
        Assert.Empty(table.Keys);
    }

    /// <summary>Whether a server's configuration differs when it sets the key to this value.</summary>
    internal static bool Changes(string key, string value)
    {
        (string source, string baseline) = SourceFor(key);
        RuntimeConfig? changed = Load(source.Replace("@", value, StringComparison.Ordinal)).Config;
        return changed is null || Changed(Flatten(Load(baseline).Config!), Flatten(changed)).Any();
    }

    private static string PlaceOf(string key, SchemaNode node, string sources)
    {
        (string source, string baseline) = SourceFor(key);
        string beside = _companions.FirstOrDefault(companion => string.Equals(companion.Key, key, StringComparison.Ordinal)).Beside ?? string.Empty;
        ConfigOutcome before = Load(baseline, beside);
        SortedDictionary<string, string> usual = Flatten(before.Config!);
        string place = Nothing;
        foreach (string value in ValuesFor(key, node))
        {
            ConfigOutcome after = Load(source.Replace("@", value, StringComparison.Ordinal), beside);
            if (after.Error.Contains("does not implement", StringComparison.Ordinal) || after.Error.Contains("not supported in this version", StringComparison.Ordinal))
            {
                return "refused";
            }

            if (after.Config is null)
            {
                continue;
            }

            if (Changed(usual, Flatten(after.Config)).FirstOrDefault(property => IsRead(property, sources)) is { } property)
            {
                return property;
            }

            if (after.Warnings.Except(before.Warnings).Any())
            {
                place = "warned";
            }
        }

        return place;
    }

    /// <summary>The text with the key in its section, <c>@</c> in place of its value, and the same without the key.</summary>
    private static (string Source, string Baseline) SourceFor(string key)
    {
        foreach ((string prefix, string context) in _contexts)
        {
            if (key.StartsWith(prefix, StringComparison.Ordinal))
            {
                string inner = prefix.EndsWith('.') ? key[prefix.Length..] : key[(key.LastIndexOf('.') + 1)..];
                string list = prefix[..prefix.IndexOf('[', StringComparison.Ordinal)];
                string text = $"{list} = [{{ {context} }}]";
                return (text.Replace("@", Nested(inner), StringComparison.Ordinal), text.Replace("@", string.Empty, StringComparison.Ordinal));
            }
        }

        return (Nested(key), string.Empty);
    }

    private static string Nested(string key)
    {
        string[] names = key.Split('.');

        // The one name with a dot in it.
        names = key.EndsWith("disable_compat_1.9", StringComparison.Ordinal) ? ["telemetry", "\"disable_compat_1.9\""] : names;
        string text = $"{names[^1].Replace("[]", string.Empty, StringComparison.Ordinal)} = @";
        return names.SkipLast(1).Reverse().Aggregate(text, (inner, name) =>
            name.EndsWith("[]", StringComparison.Ordinal) ? $"{name[..^2]} = [{{ {inner} }}]" : $"{name} {{ {inner} }}");
    }

    /// <summary>Texts of every kind that some key wants; the others refuse them.</summary>
    private static IEnumerable<string> ValuesFor(string key, SchemaNode node)
    {
        string[] texts = ["\"+x7\"", "\"7m\"", "\"127.0.0.7\"", "\"fd00::7\"", "\"127.0.0.0/8\"", "\"x7\"", "\"random\"", "\"local\"", "\"49f0dab9-7784-f993-4a9a-f20cc001760e\"", "\"MTIzNDU2Nzg5MDEyMzQ1Ng==\"", "\"mesh-gateway\"", "\"http2\"", "\"prepared_query\"", "\"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256\""];
        return node switch
        {
            _ when key.EndsWith(".local_bind_socket_path", StringComparison.Ordinal) => ["\"/x7\" local_bind_port = 0"],
            _ when key == "audit.sink" => ["{ x { path = \"x7\" } }"],
            _ when key == "backup.copy_command" => ["[\"x7\", \"{file}\"]"],
            _ when key == "migration.source" => ["[\"http://127.0.0.7:7\"]"],
            _ when key == "dns_config.prefer" => ["{ x = \"node\" }"],
            _ when key == "connect.vault_credential_dirs" => ["[\"/x7\"]"],
            ScalarSchema { Type: ScalarType.Text } => [.. texts, "\"7h\"", "\"enforcing\"", "\"transparent\"", "\"vault\""],
            ScalarSchema { Type: ScalarType.Flag } => ["true", "false"],
            ScalarSchema => ["7", "2", "1", "0", "30000"],
            ListSchema { Item: ScalarSchema } => texts.Select(text => $"[{text}]"),
            MapSchema { Value: ScalarSchema } => ["{ x = \"7m\" }"],
            MapSchema { Value: ListSchema } => ["{ x = [\"7m\"] }"],
            MapSchema => ["{ x { address = \"127.0.0.7\" port = 7 } }"],
            ListSchema => ["[{ x = 1 }]"],
            OpaqueSchema => ["{ x = 1 }"],
            _ => throw new InvalidOperationException(key),
        };
    }

    /// <summary>Every key that holds a value, with its sections. A list of objects has brackets behind its name.</summary>
    internal static IEnumerable<(string Key, SchemaNode Node)> KeysOf(ObjectSchema schema, string prefix)
    {
        foreach ((string name, SchemaNode node) in schema.Members)
        {
            // A file's single ones join the lists, and a sidecar is a service.
            if (name is "service" or "check" or "sidecar_service")
            {
                continue;
            }

            IEnumerable<(string, SchemaNode)> keys = node switch
            {
                ObjectSchema inner => KeysOf(inner, $"{prefix}{name}."),
                ListSchema { Item: ObjectSchema inner } => KeysOf(inner, $"{prefix}{name}[]."),
                _ => [(prefix + name, node)],
            };
            foreach ((string, SchemaNode) key in keys)
            {
                yield return key;
            }
        }
    }

    private static ConfigOutcome Load(string source, string beside = "")
    {
        return new ConfigLoader(FakeHost.Usual()).Load(
            new ConfigInputs { HclFragments = ["data_dir = \"d\" bind_addr = \"127.0.0.1\" server = true", source, beside] });
    }

    private static IEnumerable<string> Changed(SortedDictionary<string, string> before, SortedDictionary<string, string> after)
    {
        return before.Keys.Union(after.Keys, StringComparer.Ordinal)
            .Where(path => !string.Equals(before.GetValueOrDefault(path), after.GetValueOrDefault(path), StringComparison.Ordinal))
            .Order(StringComparer.Ordinal);
    }

    private static SortedDictionary<string, string> Flatten(RuntimeConfig config)
    {
        var values = new SortedDictionary<string, string>(StringComparer.Ordinal);
        Add(values, string.Empty, config);
        return values;
    }

    private static void Add(SortedDictionary<string, string> values, string path, object? value)
    {
        switch (value)
        {
            case ConfigObject tree:
                values[path] = OpaqueJson.Of(tree);
                break;
            case ReadOnlyMemory<byte> bytes:
                values[path] = Convert.ToHexString(bytes.Span);
                break;
            case IEnumerable items and not string:
                values[path] = values.GetValueOrDefault(path) + string.Join(' ', items.Cast<object>().Select(Show));
                foreach (object item in items)
                {
                    AddProperties(values, path, item);
                }

                break;
            case not null when IsPartOfConfig(value) && value is not (Enum or ClientEndpoint or ClusterEndpoint):
                AddProperties(values, path, value);
                break;
            default:
                values[path] = values.GetValueOrDefault(path) + Show(value);
                break;
        }
    }

    private static void AddProperties(SortedDictionary<string, string> values, string path, object value)
    {
        if (!IsPartOfConfig(value) || value is ClientEndpoint or ClusterEndpoint)
        {
            return;
        }

        // What services and checks compute from others has no key.
        bool computes = value.GetType().Namespace == typeof(RuntimeConfig).Namespace;
        foreach (PropertyInfo property in value.GetType().GetProperties(BindingFlags.Public | BindingFlags.Instance).Where(property => computes || property.CanWrite))
        {
            Add(values, path.Length == 0 ? property.Name : $"{path}.{property.Name}", property.GetValue(value));
        }
    }

    /// <summary>Records with lists in them print the lists' types; their properties tell the rest.</summary>
    private static string Show(object? value)
    {
        return value is ServiceDefinition or CheckDefinition or UpstreamRecord ? "one" : Convert.ToString(value, CultureInfo.InvariantCulture) ?? string.Empty;
    }

    /// <summary>Services and checks of files are the catalog's records.</summary>
    private static bool IsPartOfConfig(object value)
    {
        string? place = value.GetType().Namespace;
        return place == typeof(RuntimeConfig).Namespace || place == typeof(ServiceDefinition).Namespace || (place == typeof(ServiceRecord).Namespace && value is not StringMap);
    }

    /// <summary>Whether the agent does more with a property than showing it.</summary>
    private static bool IsRead(string property, string sources)
    {
        return Regex.IsMatch(sources, $@"\.{property[(property.LastIndexOf('.') + 1)..]}\b", RegexOptions.None, TimeSpan.FromMinutes(1));
    }

    private static string ReadSources([CallerFilePath] string caller = "")
    {
        string agent = Path.Combine(Path.GetDirectoryName(caller)!, "..", "..", "..", "agent");
        return string.Concat(new[] { "K8sConsul.Agent", "K8sConsul.Cli", "K8sConsul.Server/Catalog", "K8sConsul.Server/MeshCatalog" }
            .SelectMany(project => Directory.EnumerateFiles(Path.Combine(agent, project), "*.cs", SearchOption.AllDirectories))
            .Where(file => !Regex.IsMatch(file, "/K8sConsul.Agent/Configuration/(?!Definitions/)")
                && !file.EndsWith("/DebugConfig.cs", StringComparison.Ordinal) && !file.EndsWith("/StartupBanner.cs", StringComparison.Ordinal))
            .Select(File.ReadAllText));
    }
}
