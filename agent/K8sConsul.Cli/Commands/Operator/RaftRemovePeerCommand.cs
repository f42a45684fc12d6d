using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Cli.Commands.Operator;

internal sealed class RaftRemovePeerCommand : OperatorCommand
{
    private const string Failed = "Error removing peer";

    private readonly Flag<string> _address;
    private readonly Flag<string> _id;

    public RaftRemovePeerCommand(Terminal terminal)
        : base(terminal)
    {
        _address = Flags.String("address", "The peer's address in Raft's configuration.");
        _id = Flags.String("id", "The peer's ID in Raft's configuration.");
    }

    protected override ArgumentUse ArgumentUse => ArgumentUse.Ignored;

    protected override string UsageText => """
        Usage: consul operator raft remove-peer [options]

          Removes a server from the Raft configuration. This needs a leader.

          Use it for a server that is gone but still counts towards the quorum. If
          "consul members" still lists the server, use "consul force-leave" instead.

              $ consul operator raft remove-peer -address=10.0.0.3:8300

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        using ConsulClient? client = TryConnect();
        if (client is null)
        {
            return ExitCode.Failure;
        }

        bool byAddress = _address.Value.Length > 0;
        bool byId = _id.Value.Length > 0;
        if (byAddress == byId)
        {
            return Fail(byId
                ? $"{Failed}: cannot give both an address and id"
                : $"{Failed}: an address or id is required for the peer to remove");
        }

        ConsulRequest<Nothing> request = byAddress
            ? OperatorApi.RemovePeerByAddress(_address.Value, Http.Query)
            : OperatorApi.RemovePeerById(_id.Value, Http.Query);
        if (!TrySend(client, request, Failed, out _))
        {
            return ExitCode.Failure;
        }

        Terminal.PrintLine(byAddress
            ? $"Removed peer with address \"{_address.Value}\""
            : $"Removed peer with id \"{_id.Value}\"");
        return ExitCode.Success;
    }
}
