using System.Globalization;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;
using K8sConsul.Server.Joining;
using K8sConsul.State.Joining;

namespace K8sConsul.Cli.Commands.Cluster;

/// <summary><c>consul cluster token create</c>. It signs a server token itself; see <see cref="JoinSignature"/>.</summary>
internal sealed class JoinTokenCreateCommand : ClientCommand
{
    private readonly ListFlag<string> _addresses;
    private readonly Flag<string> _caKeyFile;
    private readonly Flag<string> _description;
    private readonly Flag<string> _prefix;
    private readonly Flag<string> _replace;
    private readonly Flag<bool> _reusable;
    private readonly Flag<bool> _server;
    private readonly Flag<TimeSpan> _ttl;
    private readonly Flag<long> _uses;

    public JoinTokenCreateCommand(Terminal terminal)
        : base(terminal, ClientFlagSets.Client)
    {
        _addresses = Flags.Strings(
            "address", "A `host:port` at which machines reach the RPC port of the servers. Repeatable. Default: the live servers.");
        _caKeyFile = Flags.String("ca-key-file", $"With -server, the key of the TLS CA. Default: {DefaultKeyFile}.");
        _description = Flags.String("description", "A note that \"consul cluster token list\" shows.");
        _prefix = Flags.String("prefix", "Admits only machines whose node names begin with this.");
        _replace = Flags.String("replace", "Admits one machine in place of the node with this name, whose ACL token it then deletes.");
        _reusable = Flags.Bool("reusable", "Admits any number of clients, as autoscaling needs. Requires -prefix.");
        _server = Flags.Bool("server", "Admits a server. Run the command on a server, as a user who may read the key of the CA.");
        _ttl = Flags.Duration("ttl", "How long it is valid: at most 2160h, or 24h for a server. Default: 1h.", JoinTokenRules.DefaultTtl);
        _uses = Flags.Int("uses", "How many clients it admits. Default: 1.", 1);
        AddFormatFlag();
    }

    protected override string UsageText => """
        Usage: consul cluster token create [options]

          Creates a join token, and prints the command that joins a machine with it.
          It admits one client within an hour, and needs acl:write:

              $ consul cluster token create

          A server token is worth the whole cluster until it is used:

              $ sudo -E consul cluster token create -server

          For autoscaling:

              $ consul cluster token create -reusable -prefix=web- -ttl=2160h

          After the first token, the servers cannot go back to release 2.4.
        """;

    private static string DefaultKeyFile => new EnrolledPaths(SystemdUnit.ConfigFolder).CaKey;

    private string KeyFile => _caKeyFile.IsSet ? _caKeyFile.Value : DefaultKeyFile;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (HasTooMany(arguments, 0))
        {
            return ExitCode.Failure;
        }

        if (FindMistake() is { } mistake)
        {
            return Fail(mistake);
        }

        PemText? key = null;
        if (_server.Value && (key = PemText.TryRead(KeyFile, out string error)) is null)
        {
            return Fail($"Cannot read the key of the CA: {error}. Create a server token on a server, as root, or give -ca-key-file.");
        }

        using ConsulClient? client = TryConnect();
        if (client is null || !TrySend(client, JoinApi.CreateToken(Wish()), "Error creating the join token", out JoinTokenInfo created))
        {
            return ExitCode.Failure;
        }

        // The user is told to run the text in a shell, so nothing but a valid token may be printed.
        if (JoinToken.TryParse(created.Token ?? string.Empty, out string invalid) is not { } token)
        {
            return Withdraw(client, created, $"Error creating the join token: {invalid}.");
        }

        return (key is null ? token : JoinSignature.TrySign(token, key)) is { } finished
            ? Print(created with { Token = finished.Encode() })
            : Withdraw(client, created, $"{KeyFile} is not the key of this cluster's CA.");
    }

    /// <summary>An empty value is usually an unset variable, and would drop a restriction.</summary>
    private string? FindMistake()
    {
        if (Array.Find([_prefix, _replace, _caKeyFile], static flag => flag is { IsSet: true, Value: "" }) is { } empty)
        {
            return $"-{empty.Name} cannot be empty.";
        }

        if (_caKeyFile.IsSet && !_server.Value)
        {
            return "-ca-key-file requires -server.";
        }

        return _uses.Value is < 1 or > JoinTokenRules.UsesMax ? $"-uses must be 1 to {JoinTokenRules.UsesMax}." : null;
    }

    private JoinTokenRequest Wish() => new()
    {
        Role = _server.Value ? JoinRoles.Server : JoinRoles.Client,
        Description = _description.Value,
        Ttl = GoDuration.Format(_ttl.Value),
        Uses = _uses.IsSet ? (int)_uses.Value : null,
        Reusable = _reusable.Value,
        Prefix = _prefix.Value,
        Replace = _replace.Value,
        Addresses = [.. _addresses.Values],
    };

    private int Withdraw(ConsulClient client, JoinTokenInfo created, string reason)
    {
        Terminal.Error(reason);
        TrySend(client, JoinApi.DeleteToken(created.Id), $"Error deleting the unusable token {created.Id}", out _);
        return ExitCode.Failure;
    }

    private int Print(JoinTokenInfo created)
    {
        if (WantsJson)
        {
            return PrintJson(created, JoinJson.Default.JoinTokenInfo);
        }

        string who = created.MaxUses switch
        {
            0 => "any number of clients",
            1 => $"one {created.Role}",
            _ => string.Create(CultureInfo.InvariantCulture, $"{created.MaxUses} clients"),
        };
        string until = JoinTokenListCommand.TextOf(created.ExpirationTime);
        Terminal.Error($"Token {created.Id} lets {who} join until {until}. Run this as root on the new machine:");
        Terminal.PrintLine($"consul cluster join {created.Token}");
        return ExitCode.Success;
    }
}
