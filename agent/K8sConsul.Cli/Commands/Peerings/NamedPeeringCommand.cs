using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Cli.Commands.Peerings;

/// <summary>A command about the peering that <c>-name</c> names.</summary>
internal abstract class NamedPeeringCommand : ClientCommand
{
    private readonly Flag<string> _name;

    protected NamedPeeringCommand(Terminal terminal)
        : base(terminal, ClientFlagSets.Server)
    {
        _name = Flags.String("name", "The local name of the peer. Required.");
    }

    protected string Name => _name.Value;

    protected override ArgumentUse ArgumentUse => ArgumentUse.Ignored;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (Name.Length == 0)
        {
            return Fail("Missing the required -name flag");
        }

        using ConsulClient? client = TryConnect();
        return client is null ? ExitCode.Failure : Execute(client);
    }

    protected abstract int Execute(ConsulClient client);
}
