using System.Text.Json.Serialization.Metadata;
using K8sConsul.Cli.Output;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Cli.Commands.Peerings;

/// <summary>A command that prints what it is told as a table, or as JSON with <c>-format=json</c>.</summary>
internal abstract class PeerTableCommand<T> : ClientCommand
{
    private readonly FormatFlag _format;

    protected PeerTableCommand(Terminal terminal)
        : base(terminal, ClientFlagSets.Server)
    {
        _format = new FormatFlag(Flags);
    }

    protected abstract ConsulRequest<List<T>> Request { get; }

    /// <summary>Before the reason why there is no answer.</summary>
    protected abstract string Failed { get; }

    protected abstract JsonTypeInfo<List<T>> Json { get; }

    /// <summary>Printed in place of a table without rows.</summary>
    protected abstract string Nothing { get; }

    protected abstract string[] Head { get; }

    protected override bool CanBeFiltered => false;

    protected abstract string[] RowOf(T entry);

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (_format.Mistake is { } mistake)
        {
            return Fail(mistake);
        }

        using ConsulClient? client = TryConnect();
        if (client is null || !TrySend(client, Request, Failed, out List<T> entries))
        {
            return ExitCode.Failure;
        }

        Terminal.Print(_format.IsJson ? GoJsonText.Of(entries, Json)
            : entries.Count == 0 ? DescribeEmpty("results", Nothing)
            : Columns.Format([Head, .. entries.Select(RowOf)]), _format.IsJson);
        return ExitCode.Success;
    }
}
