using K8sConsul.Cli.GoFlags;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;

namespace K8sConsul.Cli.Commands.Operator.Recovery;

internal sealed class RaftShowEntryCommand : OfflineRaftCommand
{
    private readonly Flag<ulong> _index;

    public RaftShowEntryCommand(Terminal terminal)
        : base(terminal)
    {
        _index = Flags.Uint("index", "The index of the entry, as the server's exit names it.");
    }

    protected override string UsageText => """
        Usage: consul operator raft show-entry [options] -index=INDEX

          Shows one entry of the Raft log of a stopped server, and whether it can be
          replaced. It shows names, but no values or secrets, and changes nothing.

              $ consul operator raft show-entry -data-dir=/var/lib/consul -index=4711

          It exits with 2 if the log does not hold the entry.

        """;

    protected override string FailureText => "Error reading the log";

    protected override async Task<int> ExecuteAsync(IReadOnlyList<string> arguments)
    {
        if (_index.Value == 0 || arguments.Count > 0)
        {
            throw new CommandFailedException("Name the entry with -index, and pass no arguments.");
        }

        var index = new LogIndex(_index.Value);
        await using OfflineLog log = await OfflineLog.OpenAsync(Path.Combine(DataDirectory(LoadConfig()), "raft")).ConfigureAwait(false);
        if (log.Find(index) is not { } entry)
        {
            Terminal.PrintLine(index <= log.SnapshotEnd
                ? log.DescribeSnapshotted(index)
                : $"This server's log ends at index {log.Last.Index}, so this server has not applied the entry {index}.");
            return ExitCode.NothingFound;
        }

        PrintEntry(entry);
        Terminal.PrintLine(Verdict(log, entry));
        return ExitCode.Success;
    }

    private static string Verdict(OfflineLog log, RaftEntry entry)
    {
        if (log.FindObstacle(entry) is { } obstacle)
        {
            return obstacle;
        }

        if (!entry.Data.IsEmpty)
        {
            return "No snapshot of this server contains the entry. The data directory does not tell whether a server has applied it.";
        }

        string copy = log.CopyOf(entry.Id);
        return File.Exists(copy) ? $"The entry was replaced. The original is in {copy}." : "The entry is empty, and changes no data.";
    }
}
