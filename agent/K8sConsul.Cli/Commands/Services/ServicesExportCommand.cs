using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Cli.Commands.Services;

/// <summary>Of Consul 1.14 and later.</summary>
internal sealed class ServicesExportCommand : ClientCommand
{
    private readonly Flag<string> _name;
    private readonly Flag<string> _peers;

    public ServicesExportCommand(Terminal terminal)
        : base(terminal, ClientFlagSets.Server)
    {
        _name = Flags.String("name", "The service, or * for all. Required.");
        _peers = Flags.String("consumer-peers", "The peers to export it to, separated by commas. Required.");
    }

    protected override ArgumentUse ArgumentUse => ArgumentUse.Ignored;

    protected override string UsageText => """
        Usage: consul services export [options]

          Exports a service to peered clusters. Use the peer names that "consul
          peering list" shows. Existing exports are kept.

              $ consul services export -name=web -consumer-peers=west,east

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (_name.Value.Length == 0)
        {
            return Fail("Missing the required -name flag");
        }

        string[] peers = _peers.Value.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (peers.Length == 0)
        {
            return Fail("Missing the required -consumer-peers flag");
        }

        using ConsulClient? client = TryConnect();
        return client is null ? ExitCode.Failure : Export(client, peers);
    }

    private int Export(ConsulClient client, string[] peers)
    {
        if (!TrySend(client, PeeringApi.Exports(Http.Query), "Error reading config entry exported-services/default", out ExportedServices? exports))
        {
            return ExitCode.Failure;
        }

        exports ??= new ExportedServices();
        ExportedService? service = exports.Services.Find(known => string.Equals(known.Name, _name.Value, StringComparison.Ordinal));
        if (service is null)
        {
            service = new ExportedService { Name = _name.Value };
            exports.Services.Add(service);
        }

        foreach (string peer in peers)
        {
            if (!service.Consumers.Exists(known => string.Equals(known.Peer, peer, StringComparison.Ordinal)))
            {
                service.Consumers.Add(new ServiceConsumer { Peer = peer });
            }
        }

        if (!TrySend(client, PeeringApi.SetExports(exports, exports.ModifyIndex, Http.Query), "Error writing config entry exported-services/default", out bool isWritten))
        {
            return ExitCode.Failure;
        }

        if (!isWritten)
        {
            return Fail("Config entry was changed during update. Please try again");
        }

        Terminal.Print($"Successfully exported service \"{_name.Value}\" to peers \"{string.Join(',', peers)}\"");
        WarnAboutUnknown(client, peers);
        return ExitCode.Success;
    }

    /// <summary>An export may precede its peering, so an unknown name is no error.</summary>
    private void WarnAboutUnknown(ConsulClient client, string[] peers)
    {
        try
        {
            IEnumerable<string> known = Receive(client, PeeringApi.List(Http.Query)).Select(static peering => peering.Name);
            foreach (string peer in peers.Except(known, StringComparer.OrdinalIgnoreCase))
            {
                Terminal.Error($"Warning: There is no peering named \"{peer}\". The export takes effect when there is one.");
            }
        }
        catch (ConsulException failure)
        {
            Terminal.Error($"Warning: The peer names could not be checked: {failure.MessageWithBody}");
        }
    }
}
