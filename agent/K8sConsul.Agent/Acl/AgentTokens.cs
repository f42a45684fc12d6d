using System.Buffers;
using System.Collections.Immutable;
using System.Text.Json;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Hosting;
using K8sConsul.Clustering.Sync;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Agent.Acl;

/// <summary>What an agent has tokens of its own for.</summary>
public enum AgentTokenKind
{
    /// <summary>Requests that bring none.</summary>
    Default,

    /// <summary>The agent's own work: its node in the catalog.</summary>
    Agent,

    /// <summary>Whoever must mend the agent while no server can be asked.</summary>
    AgentRecovery,

    /// <summary>Services that configuration files define and give no token.</summary>
    ConfigFileRegistration,

    /// <summary>Answers to DNS queries.</summary>
    Dns,

    /// <summary>Copying access control from the primary datacenter.</summary>
    Replication,
}

/// <summary>
/// The agent's tokens: those of the configuration, and those set by the API since, which count more. The latter are lost with the process unless
/// <c>acl.enable_token_persistence</c> is on.
/// </summary>
internal sealed class AgentTokens : ISyncTokens
{
    /// <summary>The recovery token's name in the file before Consul 1.11. Both are written, so that either release can take over.</summary>
    private const string FormerRecoveryName = "agent_master";

    private static readonly Dictionary<AgentTokenKind, string> s_fileNames = new()
    {
        [AgentTokenKind.Default] = "default",
        [AgentTokenKind.Agent] = "agent",
        [AgentTokenKind.AgentRecovery] = "agent_recovery",
        [AgentTokenKind.ConfigFileRegistration] = "config_file_service_registration",
        [AgentTokenKind.Dns] = "dns",
        [AgentTokenKind.Replication] = "replication",
    };

    private readonly string? _file;
    private readonly Lock _gate = new();
    private AclConfig _config;
    private ImmutableDictionary<AgentTokenKind, string> _set = ImmutableDictionary<AgentTokenKind, string>.Empty;

    /// <exception cref="AgentFailedException">The tokens that were kept cannot be read.</exception>
    public AgentTokens(AclConfig config, string dataDirectory)
    {
        _config = config;
        if (!config.KeepsTokens || dataDirectory.Length == 0)
        {
            return;
        }

        _file = Path.Combine(dataDirectory, "acl-tokens.json");
        try
        {
            if (File.Exists(_file))
            {
                _set = Read(File.ReadAllBytes(_file));
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or GoJsonException)
        {
            throw new AgentFailedException($"Failed to load persisted tokens from {_file}: {failure.Message}", failure);
        }
    }

    /// <summary>An agent without one for itself uses the one that it lends to others.</summary>
    public string Agent => Of(AgentTokenKind.Agent) is { Length: > 0 } own ? own : Default;

    public string Default => Of(AgentTokenKind.Default);

    public string ConfigFileRegistration => Of(AgentTokenKind.ConfigFileRegistration);

    public string Dns => Of(AgentTokenKind.Dns) is { Length: > 0 } own ? own : Default;

    public string Replication => Of(AgentTokenKind.Replication);

    public string Recovery => Of(AgentTokenKind.AgentRecovery);

    /// <summary>Whether <see cref="Set"/> waits for the disk.</summary>
    public bool ArePersisted => _file is not null;

    /// <summary>A token that changed in the files replaces one that the API has set, unless tokens are persisted.</summary>
    public void Reconfigure(AclConfig config)
    {
        lock (_gate)
        {
            AclConfig former = _config;
            _config = config;
            if (_file is null)
            {
                _set = _set.RemoveRange(_set.Keys.Where(kind => Configured(former, kind) != Configured(config, kind)));
            }
        }
    }

    /// <exception cref="IOException">The token cannot be saved. The former one stays in use.</exception>
    /// <exception cref="UnauthorizedAccessException">As well.</exception>
    public void Set(AgentTokenKind kind, string token)
    {
        lock (_gate)
        {
            ImmutableDictionary<AgentTokenKind, string> next = _set.SetItem(kind, token);
            if (_file is not null)
            {
                Save(_file, next);
            }

            _set = next;
        }
    }

    private string Of(AgentTokenKind kind) => _set.TryGetValue(kind, out string? set) ? set : Configured(_config, kind);

    private static string Configured(AclConfig config, AgentTokenKind kind) => kind switch
    {
        AgentTokenKind.Default => config.DefaultToken,
        AgentTokenKind.Agent => config.AgentToken,
        AgentTokenKind.AgentRecovery => config.RecoveryToken,
        AgentTokenKind.ConfigFileRegistration => config.ConfigFileToken,
        AgentTokenKind.Dns => config.DnsToken,
        AgentTokenKind.Replication => config.ReplicationToken,
        _ => string.Empty,
    };

    private static ImmutableDictionary<AgentTokenKind, string> Read(byte[] bytes)
    {
        GoJsonValue root = GoJsonParser.Parse(bytes);
        string? Find(string name) => root.Members.LastOrDefault(member => member.Key == name).Value?.Text;
        string? Former(AgentTokenKind kind) => kind == AgentTokenKind.AgentRecovery ? Find(FormerRecoveryName) : null;
        return s_fileNames
            .Select(name => (name.Key, Token: Find(name.Value) ?? Former(name.Key) ?? string.Empty))
            .Where(static found => found.Token.Length > 0)
            .ToImmutableDictionary(static found => found.Key, static found => found.Token);
    }

    /// <summary>Replaces the file as a whole; nobody but its owner reads it.</summary>
    private static void Save(string path, ImmutableDictionary<AgentTokenKind, string> tokens)
    {
        var json = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(json))
        {
            writer.WriteStartObject();
            foreach ((AgentTokenKind kind, string token) in tokens)
            {
                writer.WriteString(s_fileNames[kind], token);
                if (kind == AgentTokenKind.AgentRecovery)
                {
                    writer.WriteString(FormerRecoveryName, token);
                }
            }

            writer.WriteEndObject();
        }

        PrivateFile.Replace(path, json.WrittenSpan);
    }
}
