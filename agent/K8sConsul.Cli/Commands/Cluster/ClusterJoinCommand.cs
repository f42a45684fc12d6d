using System.Text;
using K8sConsul.Agent.Tls;
using K8sConsul.Api;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Client;
using K8sConsul.Server.Joining;
using K8sConsul.Server.Joining.Wire;

namespace K8sConsul.Cli.Commands.Cluster;

/// <summary><c>consul cluster join</c>: exchanges a join token for this machine's secrets, and writes its configuration.</summary>
/// <remarks>All that can be checked is checked before the exchange, which spends the token.</remarks>
internal sealed class ClusterJoinCommand : EnrolmentCommand
{
    private const string AwaitsVote =
        "A new server gets its vote when it has been healthy for ten seconds. \"consul operator raft list-peers\" shows that.";

    private readonly Flag<bool> _again;
    private string _lastReason = string.Empty;

    public ClusterJoinCommand(Terminal terminal)
        : base(terminal)
    {
        _again = Flags.Bool("again", "Joins a member anew, after its removal, a missed rotation of the gossip key, or a restore.");
    }

    protected override string UsageText => """
        Usage: consul cluster join [options] TOKEN

          Makes this machine a client or a server of a cluster, as the token says.
          It writes the configuration, and starts the systemd unit if there is one.
          "consul cluster token create" prints the whole command:

              $ sudo consul cluster join k8sconsul-join.CiQ1YjFj...

          Other users of the machine can see arguments, so the token can also come
          from a file, or with "-" from standard input:

              $ sudo consul cluster join @/run/join-token

          It waits up to five minutes for the servers. A repetition changes nothing.
        """;

    protected override async Task<EnrolmentOutcome> EnrolAsync(
        Machine machine, IReadOnlyList<string> arguments, CancellationToken cancellationToken)
    {
        JoinToken token = ReadToken(arguments);
        if (machine.Earlier is { } earlier)
        {
            RequireSameMember(machine, earlier, token);
            if (!_again.Value && !NeedsAdmission(machine, earlier, token))
            {
                return Repeat(machine, earlier, token);
            }
        }

        Enrolment draft = DraftOf(machine, token);
        machine.Validate(draft);
        JoinRequest request = JoinProtocol.RequestOf(token, machine.Node, machine.KeepAttemptSecret(), machine.Earlier?.AgentToken ?? "");
        JoinReply reply = await new JoinClient(Terminal.Clock, ReportWaiting).JoinAsync(token, request, cancellationToken);
        if (reply.Refusal is { } refusal)
        {
            throw new CommandFailedException(refusal.IsTemporary
                ? $"No server has admitted this machine in time: {refusal.Reason}"
                : $"Cannot join: {refusal.Reason}\nFor a new token, run \"consul cluster token create\" on a member of the cluster.");
        }

        await RequireDirectRouteAsync(token, reply, cancellationToken);
        machine.Write(draft with
        {
            RetryJoin = [.. draft.RetryJoin.Union(reply.GossipAddresses, StringComparer.Ordinal)],
            CaCertificates = reply.CaCertificates,
            CaKey = token.IsServer ? reply.CaKey : null,
            GossipKeys = [.. reply.GossipKeys],
            AgentToken = reply.AgentToken,
            MinQuorum = (int)reply.MinQuorum,
        });
        return new EnrolmentOutcome(Changed: true) { NextSteps = token.IsServer ? [AwaitsVote] : [] };
    }

    /// <summary>A server without data may not know where its cluster is now, and a rebuilt cluster has deleted its ACL token.</summary>
    private static bool NeedsAdmission(Machine machine, Enrolment earlier, JoinToken token) =>
        earlier.IsServer && !machine.HasClusterData && token.Id != earlier.JoinTokenId;

    /// <summary>A new token has the cluster's present CAs, which the agent may have taken over since the enrolment.</summary>
    private static bool SharesAuthority(Machine machine, Enrolment earlier, JoinToken token)
    {
        string known = $"{earlier.CaCertificates}\n{machine.Data.Read(FollowedCas.FileName)}";
        return new PemText(known).Sections.Any(
            section => section.IsCertificate && token.Authorities.Any(authority => authority.AsSpan().SequenceEqual(section.Decode())));
    }

    private JoinToken ReadToken(IReadOnlyList<string> arguments)
    {
        if (arguments is not [string argument])
        {
            throw new CommandFailedException("The command takes one join token, @FILE or -, after its options.");
        }

        byte[] content = DataArgument.TryLoad(argument, Terminal, out string error) ?? throw new CommandFailedException(error);

        // A file may hold the whole line that "token create" prints, and mail or YAML may have folded it.
        string text = string.Concat(Encoding.UTF8.GetString(content).Where(static character => !char.IsWhiteSpace(character)));
        if (text.Length == 0)
        {
            throw new CommandFailedException("Cannot join: the token is empty. The command that creates it may have failed.");
        }

        int start = Math.Max(text.IndexOf(JoinToken.Prefix, StringComparison.Ordinal), 0);
        return JoinToken.TryParse(text[start..], out error) ?? throw new CommandFailedException($"Cannot join: {error}");
    }

    /// <summary>Only <c>-again</c> accepts another CA, which a cluster has after a rebuild without its secrets file.</summary>
    private void RequireSameMember(Machine machine, Enrolment earlier, JoinToken token)
    {
        if (earlier.Datacenter != token.Datacenter || earlier.Domain != token.Domain)
        {
            throw new CommandFailedException(
                $"This machine belongs to the datacenter {earlier.Datacenter} in the domain {earlier.Domain}, and the token does not.");
        }

        if (earlier.IsServer != token.IsServer)
        {
            string role = earlier.IsServer ? "server" : "client";
            throw new CommandFailedException($"This machine is a {role}, and the token is not for one.");
        }

        // A repetition asks no server, so it does not matter if the cluster has replaced the token's CA since.
        bool isRepetition = !_again.Value && token.Id == earlier.JoinTokenId;
        if (isRepetition || SharesAuthority(machine, earlier, token))
        {
            return;
        }

        if (!_again.Value)
        {
            throw new CommandFailedException(
                "This machine belongs to a cluster with another CA. If that cluster was rebuilt with new secrets, give -again.");
        }

        if (machine.Data.Has("raft"))
        {
            throw new CommandFailedException(
                $"{machine.Data.PathOf("raft")} has the data of a cluster with another CA. Stop the agent, and move that folder away.");
        }
    }

    /// <summary>One server is enough, because the others may be restarting. A repetition gets the same reply, and tests again.</summary>
    private async Task RequireDirectRouteAsync(JoinToken token, JoinReply reply, CancellationToken cancellationToken)
    {
        string[] servers = [.. reply.ServerAddresses.Take(JoinToken.AddressesMax)];
        if (servers.Length == 0 || token.Addresses.All(servers.Contains))
        {
            // The exchange itself has used a server's own address.
            return;
        }

        string[] failures = await DirectRoute.FindFailuresAsync(servers, Terminal.Clock, cancellationToken);
        if (failures.Length == servers.Length)
        {
            throw new CommandFailedException(
                $"This machine reaches no server at its own address, so its configuration is unchanged: {string.Join("; ", failures)}\n"
                + "All members must reach each other directly, also if they are pods. Add the routes or open the firewall, and repeat "
                + "this command. If that is not possible, give the machines a datacenter of their own.");
        }

        foreach (string failure in failures)
        {
            Warn($"This machine does not reach one of the servers: {failure}");
        }
    }

    private EnrolmentOutcome Repeat(Machine machine, Enrolment earlier, JoinToken token)
    {
        if (token.Id != earlier.JoinTokenId)
        {
            Warn("This machine has joined before, so the token is not used. To join anew, as after a removal, give -again.");
        }

        WarnOfIgnoredAddresses(machine, earlier);

        // An interrupted run may have written the files without restarting the agent.
        return new EnrolmentOutcome(Changed: File.Exists(machine.Paths.AttemptSecret));
    }

    /// <summary>The enrolment with made-up secrets in place of those that only the servers have.</summary>
    private Enrolment DraftOf(Machine machine, JoinToken token)
    {
        ClusterSecrets madeUp = ClusterSecrets.Create(token.Datacenter, token.Domain, Terminal.Clock.GetUtcNow());
        return new Enrolment
        {
            Datacenter = token.Datacenter,
            Domain = token.Domain,
            Node = machine.Node,
            IsServer = token.IsServer,
            Bind = machine.Bind,
            RetryJoin = machine.RetryJoin.Count > 0 ? machine.RetryJoin : machine.Earlier?.RetryJoin ?? [],
            CaCertificates = madeUp.CaCertificate,
            CaKey = token.IsServer ? madeUp.CaKey : null,
            GossipKeys = [madeUp.GossipKey],
            AgentToken = Uuid.Create(),
            RecoveryToken = machine.Earlier?.RecoveryToken ?? Uuid.Create(),
            JoinTokenId = token.Id,
        };
    }

    private void ReportWaiting(string reason)
    {
        if (reason != _lastReason)
        {
            Terminal.Error($"Waiting for a server: {reason}");
            _lastReason = reason;
        }
    }
}
