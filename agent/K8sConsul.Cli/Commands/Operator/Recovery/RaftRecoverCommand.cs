using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Tls;
using K8sConsul.Api;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Server.Consensus;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Cli.Commands.Operator.Recovery;

internal sealed class RaftRecoverCommand : OfflineRaftCommand
{
    private readonly Flag<bool> _yes;

    public RaftRecoverCommand(Terminal terminal)
        : base(terminal)
    {
        _yes = Flags.Bool("yes", "Write the file without asking.");
    }

    protected override string UsageText => """
        Usage: consul operator raft recover [options] [SURVIVOR...]

          Recovers a cluster that has lost half of its servers or more for good. If the
          lost servers can be started with their data, do that instead.

          Stop all surviving servers. Run this on each, with the same survivors:

              $ consul operator raft recover -data-dir=/var/lib/consul server1 server2

          It shows what will be given up, asks, and writes raft/peers.json. Then start
          the survivors. It refuses while this server runs or another one has a leader.

          A survivor is a node name, a node ID or a Raft address. Write NAME=IP:PORT if
          its address has changed. Without survivors, it only lists the servers.

        """;

    protected override string FailureText => "Error recovering";

    protected override Task<int> ExecuteAsync(IReadOnlyList<string> arguments) => RecoverAsync(arguments);

    private async Task<int> RecoverAsync(IReadOnlyList<string> survivors)
    {
        RuntimeConfig? config = LoadConfig();
        string data = DataDirectory(config);
        string raft = Path.Combine(data, "raft");
        StoredCluster stored = await ClusterRecovery.InspectAsync(raft).ConfigureAwait(false);
        RecoveryPlan plan = await ProbeAsync(RecoveryPlan.Of(stored, NodeId(config, data), survivors), config).ConfigureAwait(false);
        Terminal.Print(plan.DescribePeers());
        string file = Path.Combine(raft, "peers.json");
        if (File.Exists(file))
        {
            Terminal.Error($"Warning: {file} exists, and the server applies it at its next start. To cancel that recovery, delete it.");
        }

        if (survivors.Count == 0)
        {
            Terminal.Print("To recover, run this again with the names of all surviving servers. A server without its data is not one.");
            return ExitCode.Success;
        }

        RefuseObstacle(plan);
        Terminal.Print(plan.DescribeLosses());
        if (!_yes.Value)
        {
            Confirm("Type yes to write peers.json:", "The recovery was not confirmed. Type yes, or pass -yes.");

            // The question may have waited for minutes, while a lost server came back.
            RefuseObstacle(await ProbeAsync(plan, config).ConfigureAwait(false));
        }

        ClusterRecovery.WritePeers(raft, plan.ToPeersFile());
        Terminal.Print($"Wrote {file}.");
        Terminal.Print(survivors.Count == 1
            ? "Start this server, and then add new servers."
            : "Run the same command on each other survivor, or copy the file there. Then start them all.");
        return ExitCode.Success;
    }

    private static string NodeId(RuntimeConfig? config, string data)
    {
        if (config is { Identity.NodeId.Length: > 0 })
        {
            return config.Identity.NodeId;
        }

        string file = Path.Combine(data, "node-id");
        return File.Exists(file)
            ? File.ReadAllText(file).Trim()
            : throw new CommandFailedException($"{file} does not exist. Pass a configuration with the server's node_id with -config-file.");
    }

    private async Task<RecoveryPlan> ProbeAsync(RecoveryPlan plan, RuntimeConfig? config)
    {
        var source =
            new ApiSource(plan.Peers.First(static peer => peer.IsSelf).Name, config?.Identity.Datacenter ?? string.Empty, string.Empty);
        AgentTls? tls = config is null ? null : new AgentTls(config.Tls);
        tls?.IssueBy(Terminal.Clock, NullLogger.Instance);
        using var probe = new PeerProbe(tls, source, Terminal.Clock);
        return plan with { Peers = await Task.WhenAll(plan.Peers.Select(AskAsync)).ConfigureAwait(false) };

        async Task<RecoveryPeer> AskAsync(RecoveryPeer peer)
        {
            (PeerCondition condition, string detail) = peer.IsSelf
                ? (PeerCondition.Unreachable, string.Empty)
                : await probe.AskAsync(peer.Server.Id, peer.Address).ConfigureAwait(false);
            return peer with { Condition = condition, Detail = detail };
        }
    }

    private static void RefuseObstacle(RecoveryPlan plan)
    {
        if (plan.FindObstacle() is { } obstacle)
        {
            throw new CommandFailedException(obstacle);
        }
    }
}
