using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Lifecycle.Preparing;
using K8sConsul.Agent.Tls;
using K8sConsul.Api;
using K8sConsul.Hcl;
using K8sConsul.State.Joining;

namespace K8sConsul.Cli.Commands.Cluster;

/// <summary>The configuration and the data directory of the agent on this machine.</summary>
/// <remarks>
/// Its methods refuse with a <see cref="CommandFailedException"/>. <see cref="EnrolmentCommand"/> also reports their file errors.
/// </remarks>
internal sealed class Machine
{
    private readonly MachineOptions _options;
    private readonly ConfigLoader _loader;
    private readonly Terminal _terminal;

    /// <summary>Reads the present configuration with the user's options, and changes nothing.</summary>
    public Machine(MachineOptions options, ConfigHost host, Terminal terminal)
    {
        _options = options;
        _terminal = terminal;

        // With a short host name, the default of node_name does not depend on files in the data directory.
        _loader = new ConfigLoader(host with { HostName = host.HostName.Split('.')[0].ToLowerInvariant() });
        Paths = new EnrolledPaths(Path.TrimEndingDirectorySeparator(Path.GetFullPath(options.ConfigFolders[^1])));
        foreach (string folder in options.ConfigFolders.Append(Paths.TlsFolder))
        {
            AgentAccount.RequireTrusted(folder);
        }

        Config = Accept(_loader.Load(new ConfigInputs { Paths = SourcesWith(Paths), Flags = FlagsOf(options) }));
        string data = Path.TrimEndingDirectorySeparator(Path.GetFullPath(Config.Identity.DataDirectory));
        Account = AgentAccount.Find(Paths, data, IsPackaged);
        Data = new DataFolder(data, Account);
        Earlier = File.Exists(Paths.Config) ? ReadEarlier() : null;
    }

    public EnrolledPaths Paths { get; }

    /// <summary>As it was before the command, with the user's options. It has the addresses that the agent will advertise.</summary>
    public RuntimeConfig Config { get; }

    public DataFolder Data { get; }

    public AgentAccount Account { get; }

    /// <summary>What the machine was enrolled with before the command; null if it was not.</summary>
    public Enrolment? Earlier { get; }

    /// <summary>That of <c>-node</c>, or else of the configuration, or else the host name up to its first dot, in lower case.</summary>
    public string Node => Config.Identity.NodeName;

    /// <summary>That of <c>-bind</c>, or else of the earlier enrolment.</summary>
    public string Bind => _options.Bind.Length > 0 ? _options.Bind : Earlier?.Bind ?? string.Empty;

    /// <summary>Those of <c>-retry-join</c>.</summary>
    public IReadOnlyList<string> RetryJoin => _options.RetryJoin;

    /// <summary>Whether the package's unit reads the folder.</summary>
    public bool IsPackaged => Paths.Folder == SystemdUnit.ConfigFolder;

    /// <summary>Whether the data directory has the log of a cluster. A server that waits to be added has one without an ID.</summary>
    public bool HasClusterData => Data.Has(Path.Combine("raft", "cluster-id"));

    /// <summary>The command that runs the agent where there is no unit.</summary>
    public string AgentCommand => string.Join(' ', ["consul agent", .. _options.ConfigFolders.Select(static one => $"-config-dir={one}")]);

    /// <summary>Keeps other runs of <c>init</c> and <c>join</c> away until it is disposed, or the process ends.</summary>
    public EnrolmentLock Lock()
    {
        string[] created = Array.FindAll([Paths.TlsFolder, Paths.Folder], static folder => !Directory.Exists(folder));
        CreateFolders(Paths);
        return new EnrolmentLock(Paths.Lock, created);
    }

    /// <summary>Refuses an invalid or changed name, and a machine that belongs to a cluster without being enrolled.</summary>
    public void RequireEnrollable()
    {
        if (JoinTokenRules.FindNameError(Node) is { } error)
        {
            throw new CommandFailedException($"\"{Node}\" cannot be the name of a node: {error}. Give another with -node.");
        }

        if (Earlier is not null && Earlier.Node != Node)
        {
            throw new CommandFailedException($"This machine is enrolled as {Earlier.Node}, and cannot be renamed.");
        }

        Data.RequireAccess();
        if (Earlier is not null)
        {
            return;
        }

        if (Array.Find(["raft", "cluster-id"], Data.Has) is { } name)
        {
            throw new CommandFailedException(
                $"{Data.PathOf(name)} belongs to another cluster. "
                + $"If this machine has left that cluster, stop the agent and empty {Data.Path}.");
        }

        if (!Config.Gossip.EncryptKey.IsEmpty || Config.Tls.InternalRpc is { CaFile: not "" } or { CaPath: not "" })
        {
            throw new CommandFailedException("The configuration has the gossip key or the CA of another cluster. Remove them first.");
        }
    }

    /// <summary>Creates and stores the secret that identifies a repeated join. It is the same until the join is finished.</summary>
    public string KeepAttemptSecret()
    {
        if (!File.Exists(Paths.AttemptSecret))
        {
            CreateFolders(Paths);
            Account.WriteConfig(Paths.AttemptSecret, Uuid.Create());
        }

        return File.ReadAllText(Paths.AttemptSecret).Trim();
    }

    /// <summary>Refuses unless an agent would start here with the enrolment and the other files. The agent's files do not change.</summary>
    /// <returns>The settings of that agent. They have read the certificates, whose files no longer exist.</returns>
    public PreparedSettings Validate(Enrolment enrolment)
    {
        EnrolledPaths draft = Paths.Draft;
        Account.CreateConfigFolder(Paths.Folder);
        try
        {
            WriteFiles(draft, enrolment);

            // The CAs that the agent has followed so far are deleted with the earlier enrolment, so they must not be read.
            string[] ownCas = ["auto_encrypt { follow_ca = false }"];
            ConfigOutcome loaded = _loader.Load(new ConfigInputs { Paths = SourcesWith(draft), HclFragments = ownCas });
            if (FindOverridden(Accept(loaded), enrolment, draft) is { } key)
            {
                throw new CommandFailedException($"Another configuration file overrides {key} of {Paths.Config}. Remove that setting.");
            }

            PreparedSettings settings = Preparation.ForStart(loaded, _terminal.Environment);
            return MachineCheck.FindError(settings, _terminal.Clock, Account.Assume) is { } error ? throw Invalid(error) : settings;
        }
        catch (AgentFailedException refused)
        {
            throw Invalid(refused.Message);
        }
        finally
        {
            if (Directory.Exists(draft.Folder))
            {
                Directory.Delete(draft.Folder, recursive: true);
            }
        }
    }

    /// <summary>Validates the enrolment, and stores it in place of an earlier one. A crash leaves no partial file.</summary>
    public void Write(Enrolment enrolment)
    {
        Validate(enrolment);
        WriteKeyrings(enrolment);
        Data.Delete(FollowedCas.FileName);
        WriteFiles(Paths, enrolment);
    }

    /// <summary>The files that an enrolment consists of.</summary>
    public IReadOnlyList<string> Files() => Array.FindAll([Paths.Config, Paths.Defaults, Paths.CaCertificates, Paths.CaKey], File.Exists);

    /// <summary>What the agent starts with now.</summary>
    public RuntimeConfig Reload() => Accept(_loader.Load(new ConfigInputs { Paths = SourcesWith(Paths) }));

    private static RuntimeConfig Accept(ConfigOutcome loaded) => loaded.Config ?? throw Invalid(loaded.Error);

    private static CommandFailedException Invalid(string error) => new($"An agent would not start on this machine: {error.TrimEnd()}");

    private static ConfigFlagValues FlagsOf(MachineOptions options)
    {
        var flags = new ConfigFlagValues();
        (string Key, string Value)[] given =
            [("data_dir", options.DataDirectory), ("node_name", options.Node), ("bind_addr", options.Bind)];
        foreach ((string key, string value) in given.Where(static one => one.Value.Length > 0))
        {
            flags.Set(key, value);
        }

        foreach (string address in options.RetryJoin)
        {
            flags.Add("retry_join", address);
        }

        return flags;
    }

    /// <summary>A later file wins, and could so leave the machine outside its cluster, or unprotected.</summary>
    private string? FindOverridden(RuntimeConfig config, Enrolment enrolment, EnrolledPaths paths)
    {
        TlsConfig tls = config.Tls;
        (string Key, bool IsKept)[] settings =
        [
            ("datacenter", config.Identity.Datacenter.Equals(enrolment.Datacenter, StringComparison.OrdinalIgnoreCase)),
            ("domain", tls.Domain == enrolment.Domain),
            ("node_name", config.Identity.NodeName == enrolment.Node),
            ("data_dir", Path.TrimEndingDirectorySeparator(Path.GetFullPath(config.Identity.DataDirectory)) == Data.Path),
            ("encrypt", Convert.ToBase64String(config.Gossip.EncryptKey.Span) == enrolment.GossipKeys[0]),
            ("server", config.Server.Enabled == enrolment.IsServer),
            ("the absence of bootstrap and bootstrap_expect", config.Server is { Bootstrap: false, BootstrapExpect: 0 }),
            ("acl", config.Acl is { Enabled: true, AllowsByDefault: false } && config.Acl.AgentToken == enrolment.AgentToken),
            ("tls", tls.InternalRpc.CaFile == paths.CaCertificates && tls.VerifyServerHostname),
            ("verify_incoming", tls.InternalRpc.VerifyIncoming || !enrolment.IsServer),
        ];
        return Array.Find(settings, static one => !one.IsKept).Key;
    }

    /// <summary>The agent's sources in its order, with the enrolment's files taken from the given place.</summary>
    private List<string> SourcesWith(EnrolledPaths enrolled)
    {
        IEnumerable<string> own = Directory.Exists(Paths.Folder) ? Directory.GetFiles(Paths.Folder) : [];
        string defaults = File.Exists(enrolled.Defaults) ? enrolled.Defaults : Paths.Defaults;
        return
        [
            .. _options.ConfigFolders.SkipLast(1),
            .. own.Where(ConfigLoader.IsReadInFolder)
                .Union([Paths.Config, Paths.Defaults], StringComparer.Ordinal)
                .Order(StringComparer.Ordinal)
                .Select(file => file == Paths.Config ? enrolled.Config : file)
                .Select(file => file == Paths.Defaults ? defaults : file)
                .Where(File.Exists),
        ];
    }

    private Enrolment ReadEarlier()
    {
        RuntimeConfig config = Reload();
        ConfigValue? written = HclParser.Parse(File.ReadAllBytes(Paths.Config)).Root;
        bool hasBind = written is ConfigObject root && root.TryGet("bind_addr", out written);
        return new Enrolment
        {
            Datacenter = config.Identity.Datacenter,
            Domain = config.Tls.Domain,
            Node = config.Identity.NodeName,
            IsServer = config.Server.Enabled,
            Bind = hasBind && written is ConfigText bind ? bind.Value : string.Empty,
            RetryJoin = config.Join.RetryLan,
            CaCertificates = File.ReadAllText(Paths.CaCertificates),
            CaKey = File.Exists(Paths.CaKey) ? File.ReadAllText(Paths.CaKey) : null,
            GossipKeys = [Convert.ToBase64String(config.Gossip.EncryptKey.Span)],
            AgentToken = config.Acl.AgentToken,
            RecoveryToken = config.Acl.RecoveryToken,
            MinQuorum = (int)config.Autopilot.QuorumMin,
            JoinTokenId = EnrolledConfig.FindJoinTokenId(File.ReadLines(Paths.Config)),
        };
    }

    private void CreateFolders(EnrolledPaths paths)
    {
        Account.CreateConfigFolder(paths.Folder);
        Account.CreateConfigFolder(paths.TlsFolder);
    }

    private void WriteFiles(EnrolledPaths paths, Enrolment enrolment)
    {
        CreateFolders(paths);
        Account.WriteConfig(paths.CaCertificates, enrolment.CaCertificates);
        if (enrolment.CaKey is { } key)
        {
            Account.WriteConfig(paths.CaKey, key);
        }

        if (enrolment.IsServer && !HasBackupFolder())
        {
            string backups = IsPackaged ? SystemdUnit.BackupFolder : Data.PathOf("backups");
            Account.WriteConfig(paths.Defaults, EnrolledConfig.RenderDefaults(backups));
        }

        Account.WriteConfig(paths.Config, EnrolledConfig.Render(enrolment, paths, Data.Path));
    }

    /// <summary>The default would override a path from an earlier configuration folder. Only a server's configuration shows one.</summary>
    private bool HasBackupFolder()
    {
        ConfigFlagValues flags = FlagsOf(_options);
        flags.Set("server", value: true);
        RuntimeConfig? asServer = _loader.Load(new ConfigInputs { Paths = SourcesWith(Paths), Flags = flags }).Config;
        return asServer?.Server.Backup.Folder is { Length: > 0 };
    }

    /// <summary><c>encrypt</c> takes only one key, and a stored keyring would take precedence over it.</summary>
    private void WriteKeyrings(Enrolment enrolment)
    {
        string keys = $"[{string.Join(", ", enrolment.GossipKeys.Select(Go.GoText.Quote))}]\n";
        Data.Write(Path.Combine("serf", "local.keyring"), keys);
        if (enrolment.IsServer)
        {
            Data.Write(Path.Combine("serf", "remote.keyring"), keys);
        }
    }
}
