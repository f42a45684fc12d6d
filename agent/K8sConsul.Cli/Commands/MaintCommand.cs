using K8sConsul.Cli.Commands.Health;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Cli.Output;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Cli.Commands;

internal sealed class MaintCommand : ClientCommand
{
    private readonly Flag<bool> _disable;
    private readonly Flag<bool> _enable;
    private readonly Flag<string> _reason;
    private readonly Flag<string> _service;

    public MaintCommand(Terminal terminal)
        : base(terminal, ClientFlagSets.Client)
    {
        _disable = Flags.Bool("disable", "Disable maintenance mode.");
        _enable = Flags.Bool("enable", "Enable maintenance mode.");
        _reason = Flags.String("reason", "The reason for the maintenance, which is shown in the check's notes.");
        _service = Flags.String("service", "The ID of the service, instead of the whole node.");
        AddFormatFlag();
    }

    protected override ArgumentUse ArgumentUse => ArgumentUse.Ignored;

    protected override string UsageText => """
        Usage: consul maint [options]

          Enables or disables maintenance mode for the agent's node or one of its
          services. Maintenance mode adds a critical health check, so DNS and queries
          for healthy instances skip the node or service.

          The notes of that check contain the reason.

          Maintenance mode survives a restart, and lasts until you disable it.

          The command applies to the whole node, unless you give -service.

          Without -enable or -disable, it lists what is in maintenance on this agent.

              $ consul maint -enable -service=web-1 -reason="new release"
              $ consul maint -disable -service=web-1

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (Complaint() is { } complaint)
        {
            return Fail(complaint);
        }

        using ConsulClient? client = TryConnect();
        if (client is null)
        {
            return ExitCode.Failure;
        }

        return _enable.Value ? Enable(client) : _disable.Value ? Disable(client) : List(client);
    }

    private string? Complaint()
    {
        if (_enable.Value && _disable.Value)
        {
            return "Only one of -enable or -disable may be provided";
        }

        if (!_enable.Value && _reason.Value.Length > 0)
        {
            return "Reason may only be provided with -enable";
        }

        if (WantsJson && (_enable.Value || _disable.Value))
        {
            return "-format=json cannot be combined with -enable or -disable";
        }

        return !_enable.Value && !_disable.Value && _service.Value.Length > 0 ? "Service requires either -enable or -disable" : null;
    }

    private int Enable(ConsulClient client)
    {
        if (_service.Value.Length == 0)
        {
            return Do(client, AgentApi.EnableNodeMaintenance(_reason.Value), "Error enabling node maintenance", "Node maintenance is now enabled");
        }

        return Do(
            client, AgentApi.EnableServiceMaintenance(_service.Value, _reason.Value), "Error enabling service maintenance",
            $"Service maintenance is now enabled for \"{_service.Value}\"");
    }

    private int Disable(ConsulClient client)
    {
        if (_service.Value.Length == 0)
        {
            return Do(client, AgentApi.DisableNodeMaintenance(), "Error disabling node maintenance", "Node maintenance is now disabled");
        }

        return Do(
            client, AgentApi.DisableServiceMaintenance(_service.Value), "Error disabling service maintenance",
            $"Service maintenance is now disabled for \"{_service.Value}\"");
    }

    private int Do(ConsulClient client, ConsulRequest<Nothing> request, string failed, string done)
    {
        if (!TrySend(client, request, failed, out _))
        {
            return ExitCode.Failure;
        }

        Terminal.PrintLine(done);
        return ExitCode.Success;
    }

    /// <summary>The node first, then services by id.</summary>
    private int List(ConsulClient client)
    {
        if (!TrySend(client, AgentApi.Self(), "Error querying Consul agent", out AgentSelf self)
            || !TrySend(client, AgentApi.Checks(), "Error getting checks", out Dictionary<string, HealthCheck> checks))
        {
            return ExitCode.Failure;
        }

        List<HealthCheck> found =
            [.. checks.Values.Where(CheckStates.IsMaintenance).OrderBy(check => check.CheckID, StringComparer.Ordinal)];
        if (found.Count == 0)
        {
            NoteEmptyResult(client);
        }

        if (WantsJson)
        {
            return PrintJson(found, ConsulJsonContext.Default.ListHealthCheck);
        }

        foreach (HealthCheck check in found)
        {
            Terminal.Print(check.CheckID == HealthCheck.NodeMaintenanceId
                ? EscapedText.Of($"Node:\n  Name:   {self.Config.NodeName}\n  Reason: {check.Notes}\n")
                : EscapedText.Of($"Service:\n  ID:     {check.ServiceID}\n  Reason: {check.Notes}\n"));
        }

        return ExitCode.Success;
    }
}
