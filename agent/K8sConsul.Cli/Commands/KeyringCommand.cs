using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Cli.Commands;

internal sealed class KeyringCommand : ClientCommand
{
    private const int RelayFactorMax = 5;

    private readonly Flag<string> _install;
    private readonly Flag<bool> _list;
    private readonly Flag<bool> _listPrimary;
    private readonly Flag<bool> _localOnly;
    private readonly Flag<long> _relayFactor;
    private readonly Flag<string> _remove;
    private readonly Flag<string> _use;

    public KeyringCommand(Terminal terminal)
        : base(terminal, ClientFlagSets.Client)
    {
        _install = Flags.String("install", "Install this key on all members, in addition to their current keys.");
        _list = Flags.Bool("list", "List all keys, with the number of members that have each.");
        _listPrimary = Flags.Bool("list-primary", "List the primary keys, which encrypt messages.");
        _localOnly = Flags.Bool("local-only", "List the keys of this datacenter only, without the WAN pool.");
        _relayFactor = Flags.Int("relay-factor", "The number of other members that relay each response, from 0 to 5.");
        _remove = Flags.String("remove", "Remove this key from all members. The primary key cannot be removed.");
        _use = Flags.String("use", "Make this installed key the primary key, which encrypts messages.");
        AddFormatFlag();
    }

    protected override ArgumentUse ArgumentUse => ArgumentUse.Ignored;

    protected override string UsageText => """
        Usage: consul keyring [options]

          Lists and changes the gossip encryption keys. To rotate a key, install the
          new one, use it, and then remove the old one.

          Send this command to a server. A change applies to the LAN and WAN gossip
          pools. The exit code is 1 if any member fails or does not respond.

              $ consul keyring -list
              $ consul keyring -install="$(consul keygen)"

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        int actions = (_list.Value ? 1 : 0) + (_listPrimary.Value ? 1 : 0) + (_install.Value.Length > 0 ? 1 : 0) + (_use.Value.Length > 0 ? 1 : 0) + (_remove.Value.Length > 0 ? 1 : 0);
        if (actions != 1)
        {
            return actions == 0 ? ShowHelp : Fail("Only a single action is allowed");
        }

        if (_relayFactor.Value is < 0 or > RelayFactorMax)
        {
            return Fail("Error parsing relay factor: Relay factor must be in range: [0, 5]");
        }

        bool isList = _list.Value || _listPrimary.Value;
        if (_localOnly.Value && !isList)
        {
            return Fail("Error validating local-only: local-only can only be set for list requests");
        }

        if (WantsJson && !isList)
        {
            return Fail("-format=json needs -list or -list-primary");
        }

        using ConsulClient? client = TryConnect();
        if (client is null)
        {
            return ExitCode.Failure;
        }

        return isList ? List(client) : Change(client);
    }

    private int List(ConsulClient client)
    {
        if (!WantsJson)
        {
            Terminal.Print($"==> Gathering installed {(_listPrimary.Value ? "primary " : string.Empty)}encryption keys...");
        }

        if (!TrySend(client, OperatorApi.Keyring((int)_relayFactor.Value, _localOnly.Value), "error", out List<KeyringResponse>? pools))
        {
            return ExitCode.Failure;
        }

        if (WantsJson)
        {
            return PrintJson(pools, ConsulJsonContext.Default.ListKeyringResponse);
        }

        foreach (KeyringResponse pool in pools)
        {
            Terminal.Print(string.Empty);
            Terminal.PrintLine((pool.WAN ? "WAN" : pool.Segment.Length > 0 ? $"{pool.Datacenter} (LAN) [{pool.Segment}]" : $"{pool.Datacenter} (LAN)") + ":");
            foreach ((string key, int count) in (_listPrimary.Value ? pool.PrimaryKeys : pool.Keys)?.OrderBy(static pair => pair.Key, StringComparer.Ordinal) ?? Enumerable.Empty<KeyValuePair<string, int>>())
            {
                Terminal.Print(string.Create(System.Globalization.CultureInfo.InvariantCulture, $"  {key} [{count}/{pool.NumNodes}]"));
            }
        }

        return ExitCode.Success;
    }

    private int Change(ConsulClient client)
    {
        int relayFactor = (int)_relayFactor.Value;
        (string doing, ConsulRequest<Nothing> request) = (_install.Value, _use.Value) switch
        {
            ({ Length: > 0 } key, _) => ("Installing new gossip encryption key", OperatorApi.InstallKey(key, relayFactor)),
            (_, { Length: > 0 } key) => ("Changing primary gossip encryption key", OperatorApi.UseKey(key, relayFactor)),
            _ => ("Removing gossip encryption key", OperatorApi.RemoveKey(_remove.Value, relayFactor)),
        };
        Terminal.Print($"==> {doing}...");
        return TrySend(client, request, "error", out _) ? ExitCode.Success : ExitCode.Failure;
    }
}
