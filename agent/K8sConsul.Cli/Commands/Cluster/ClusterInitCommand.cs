using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Lifecycle;
using K8sConsul.Agent.Lifecycle.Preparing;
using K8sConsul.Api;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Client;
using K8sConsul.Storage;

namespace K8sConsul.Cli.Commands.Cluster;

/// <summary><c>consul cluster init</c>: makes this machine the first server of a secure cluster.</summary>
/// <remarks>
/// The log is written into a folder of its own, and moved into the data directory as the last step. Until then a repetition begins
/// again, and afterwards it changes nothing. So the command never deletes or replaces a log that a server has used.
/// </remarks>
internal sealed class ClusterInitCommand : EnrolmentCommand
{
    private const int ServersMax = 9;

    private readonly Flag<string> _datacenter;
    private readonly Flag<string> _domain;
    private readonly Flag<bool> _force;
    private readonly Flag<bool> _newSecrets;
    private readonly Flag<string> _restore;
    private readonly Flag<string> _secrets;
    private readonly Flag<long> _servers;

    public ClusterInitCommand(Terminal terminal)
        : base(terminal)
    {
        _datacenter = Flags.String("datacenter", "The name of the datacenter. Default: that of the configuration, or dc1.");
        _domain = Flags.String("domain", "The DNS domain of the cluster. Default: that of the configuration, or consul.");
        _force = Flags.Bool("force", "With -restore, accepts a snapshot that lacks the management token of the secrets file.");
        _newSecrets = Flags.Bool("new-secrets", "With -restore, replaces a lost secrets file. Every other machine must then join again.");
        _restore = Flags.String("restore", "Rebuilds a lost datacenter from this snapshot and the file of -secrets.");
        _secrets = Flags.String("secrets", "The secrets file to write, or with -restore to read. Default: DATACENTER-secrets.json.");
        _servers = Flags.Int("servers", "How many servers the datacenter will have. \"consul status\" reports missing ones.", 3);
    }

    protected override string UsageText => """
        Usage: consul cluster init [options]

          Makes this machine the first server of a new cluster, with gossip
          encryption, verified TLS and ACLs that deny by default. It writes the
          configuration, and starts the systemd unit if there is one:

              $ sudo consul cluster init

          The CA, the gossip key and the management token go into a secrets file.
          Store it elsewhere. With a snapshot, it rebuilds a lost datacenter:

              $ sudo consul cluster init -secrets=dc1-secrets.json -restore=backup.snap

          A repetition changes nothing.
        """;

    private bool Restores => _restore.Value.Length > 0;

    /// <summary>Whether the secrets file is the user's. Otherwise this run writes it, or an interrupted one has.</summary>
    private bool NeedsSecretsFile => Restores && !_newSecrets.Value;

    protected override async Task<EnrolmentOutcome> EnrolAsync(
        Machine machine, IReadOnlyList<string> arguments, CancellationToken cancellationToken)
    {
        RequireValidFlags(arguments);
        if (machine.Earlier is { IsServer: false } client)
        {
            throw new CommandFailedException(
                $"Cannot create a cluster, because this machine is a client agent of the datacenter {client.Datacenter}.");
        }

        var folder = new FoundingFolder(machine.Data, Restores);
        if (machine.Earlier is { } earlier && machine.HasClusterData)
        {
            RequireSame(machine, earlier);
            folder.DeleteBoth();
            return new EnrolmentOutcome(Changed: false);
        }

        bool resumes = folder.Exists;
        RequireNoCluster(machine, resumes);
        RequireIdentityName(machine.Node);
        string datacenter = Or(_datacenter.Value.ToLowerInvariant(), machine.Config.Identity.Datacenter);
        string file = Path.GetFullPath(Or(_secrets.Value, $"{datacenter}-secrets.json"));
        ClusterSecrets? kept = ReadSecrets(file, resumes);
        ClusterSecrets secrets = kept
            ?? ClusterSecrets.Create(datacenter, Or(_domain.Value.TrimEnd('.'), machine.Config.Tls.Domain), Terminal.Clock.GetUtcNow());
        Enrolment enrolment = EnrolmentOf(machine, secrets);
        PreparedSettings settings = machine.Validate(enrolment);

        await using FileStream? snapshot = OpenSnapshot();
        folder.Prepare();
        try
        {
            using (machine.Account.Assume())
            {
                await FoundAsync(settings, folder, enrolment, secrets, snapshot, cancellationToken);
            }

            if (kept is null && !OwnerOnlyFile.TryReplace(file, secrets.ToJson(), out string error))
            {
                throw new CommandFailedException($"Cannot write the secrets file: {error}");
            }
        }
        catch (CommandFailedException) when (!resumes)
        {
            folder.Delete();
            throw;
        }

        if (!NeedsSecretsFile)
        {
            PhysicalFileSystem.Instance.FlushDirectory(Path.GetDirectoryName(file)!);
        }

        machine.Write(enrolment);
        folder.Install();
        return new EnrolmentOutcome(Changed: true) { Files = [file], NextSteps = [.. NextSteps(file), .. AfterRestore()] };
    }

    private static string Or(string given, string otherwise) => given.Length > 0 ? given : otherwise;

    private static string[] NextSteps(string file) =>
    [
        $"Keep {file} in a secret store, and not on this machine. It gives full access to the cluster, and a rebuild needs it.",
        $"Use its token with: export CONSUL_HTTP_TOKEN=$(awk -F'\"' '/ManagementToken/ {{ print $4 }}' {file})",
    ];

    /// <summary>The first server's token has a node identity, which takes fewer names than the token of a machine that joins.</summary>
    private static void RequireIdentityName(string node)
    {
        if (!node.All(static c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '-' or '_') || node[^1] is '-' or '_')
        {
            throw new CommandFailedException(
                $"\"{node}\" cannot be the name of a first server. Give -node a name of lower-case letters, digits, - and _ "
                + "that begins and ends with a letter or a digit.");
        }
    }

    private IEnumerable<string> AfterRestore()
    {
        if (!Restores)
        {
            yield break;
        }

        yield return $"The data of {_restore.Value} is restored. Add each other server with: consul cluster token create -server";
        yield return _newSecrets.Value
            ? "The CA and the gossip key are new, so each client agent needs a join token and \"consul cluster join -again\"."
            : "If the servers' addresses are new, add them to retry_join of the client agents, and restart those.";
    }

    private void RequireValidFlags(IReadOnlyList<string> arguments)
    {
        if (arguments.Count > 0)
        {
            throw new CommandFailedException("The command takes only options.");
        }

        if (_servers.Value is < 1 or > ServersMax)
        {
            throw new CommandFailedException($"-servers must be 1 to {ServersMax}.");
        }

        if ((_newSecrets.Value || _force.Value) && !Restores)
        {
            throw new CommandFailedException($"{(_force.Value ? "-force" : "-new-secrets")} requires -restore.");
        }
    }

    /// <summary>A server that has lost its data must rejoin its cluster. A new one with the same secrets would compete with it.</summary>
    private void RequireNoCluster(Machine machine, bool resumes)
    {
        if (machine.Data.Has("raft"))
        {
            throw new CommandFailedException(
                "This server waits to be added to its cluster. If all servers have lost their data, stop the agent, "
                + $"delete {machine.Data.PathOf("raft")}, and run the command with -restore.");
        }

        if (!Restores && new FoundingFolder(machine.Data, restores: true) is { Exists: true } unfinished)
        {
            throw new CommandFailedException(
                $"A restore was interrupted. Repeat the command with -restore. To give that restore up, delete {unfinished.Path}.");
        }

        if (machine.Earlier is { } earlier && !resumes && !Restores)
        {
            throw new CommandFailedException(
                $"This machine is a server of the datacenter {earlier.Datacenter}, and has lost its data. It gets its data from the others "
                + "after \"consul cluster join\" with a new server token. If they have none, run the command with -restore.");
        }
    }

    /// <summary>A repetition must mean the same cluster.</summary>
    private void RequireSame(Machine machine, Enrolment earlier)
    {
        RequireNames(earlier.Datacenter, earlier.Domain, "This machine belongs to");
        if (File.Exists(_secrets.Value) && ClusterSecrets.Read(_secrets.Value).CaKey.Trim() != earlier.CaKey?.Trim())
        {
            throw new CommandFailedException($"This machine has the data of another cluster than that of {_secrets.Value}.");
        }

        WarnOfIgnoredAddresses(machine, earlier);
        if (_servers.IsSet && _servers.Value != earlier.MinQuorum)
        {
            Warn("-servers does not change a cluster that exists. Run \"consul operator autopilot set-config -min-quorum=NUMBER\".");
        }

        if (Restores)
        {
            Warn("This server has data, so the snapshot is not restored. To replace the data, run \"consul snapshot restore\".");
        }
    }

    private void RequireNames(string datacenter, string domain, string subject)
    {
        if (Or(_datacenter.Value.ToLowerInvariant(), datacenter) != datacenter || Or(_domain.Value.TrimEnd('.'), domain) != domain)
        {
            throw new CommandFailedException($"{subject} the datacenter {datacenter} in the domain {domain}.");
        }
    }

    /// <param name="resumes">Whether an earlier run was interrupted. It may have written the file.</param>
    /// <returns>Null if the cluster gets new secrets.</returns>
    private ClusterSecrets? ReadSecrets(string file, bool resumes)
    {
        bool exists = Path.Exists(file);
        if (NeedsSecretsFile && !exists)
        {
            throw new CommandFailedException(
                $"{file} does not exist. Name the secrets file with -secrets, or give -new-secrets if it is lost.");
        }

        if (!exists)
        {
            return null;
        }

        if (!NeedsSecretsFile && !resumes)
        {
            throw new CommandFailedException(
                $"{file} exists. To rebuild its cluster, give -restore without -new-secrets. Otherwise name a new file with -secrets.");
        }

        ClusterSecrets secrets = ClusterSecrets.Read(file);
        RequireNames(secrets.Datacenter, secrets.Domain, $"{file} belongs to");
        return secrets;
    }

    private FileStream? OpenSnapshot() => Restores
        ? GoFile.TryOpen(_restore.Value, out string error) ?? throw new CommandFailedException($"Cannot read the snapshot: {error}")
        : null;

    private Enrolment EnrolmentOf(Machine machine, ClusterSecrets secrets) => new()
    {
        Datacenter = secrets.Datacenter,
        Domain = secrets.Domain,
        Node = machine.Node,
        IsServer = true,
        Bind = machine.Bind,
        RetryJoin = machine.RetryJoin,
        CaCertificates = secrets.CaCertificate,
        CaKey = secrets.CaKey,
        GossipKeys = [secrets.GossipKey],
        AgentToken = Uuid.Create(),
        MinQuorum = (int)_servers.Value,
    };

    private async Task FoundAsync(
        PreparedSettings settings,
        FoundingFolder folder,
        Enrolment founder,
        ClusterSecrets secrets,
        Stream? snapshot,
        CancellationToken cancellationToken)
    {
        try
        {
            await using FoundingServer server =
                await FoundingServer.OpenAsync(settings, folder.Path, secrets.ManagementToken, Terminal.Clock);
            await server.StartAsync(cancellationToken);
            var founding = new Founding(server, founder, cancellationToken);
            if (snapshot is not null)
            {
                bool hadToken = await founding.RestoreAsync(snapshot, secrets.ManagementToken, setsMinQuorum: _servers.IsSet);
                if (!hadToken && NeedsSecretsFile && !_force.Value)
                {
                    throw new CommandFailedException(
                        "The snapshot lacks the management token of the secrets file, so the two may be of different clusters. If you "
                        + "have deleted that token, and the file is the right one, give -force. The token is then added again.");
                }
            }

            await founding.CreateAgentTokenAsync();
        }
        catch (Exception failure) when (failure is AgentFailedException or StorageException or IOException)
        {
            throw new CommandFailedException($"Cannot create the cluster: {failure.Message}", failure);
        }
    }
}
