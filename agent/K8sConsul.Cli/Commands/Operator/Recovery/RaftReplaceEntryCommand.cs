using System.Globalization;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Storage;

namespace K8sConsul.Cli.Commands.Operator.Recovery;

internal sealed class RaftReplaceEntryCommand : OfflineRaftCommand
{
    private readonly Flag<ulong> _index;
    private readonly Flag<ulong> _term;
    private readonly Flag<bool> _yes;

    public RaftReplaceEntryCommand(Terminal terminal)
        : base(terminal)
    {
        _index = Flags.Uint("index", "The index of the entry, as the server's exit names it.");
        _term = Flags.Uint("term", "The term of the entry, as the server's exit names it.");
        _yes = Flags.Bool("yes", "Replace the entry without asking.");
    }

    protected override string UsageText => """
        Usage: consul operator raft replace-entry [options] -index=INDEX -term=TERM

          Replaces an entry of the Raft log by an empty one, and keeps a copy. Use it
          only if all servers stop at that entry, and none has ever applied it. If one
          has, replace the servers that stop instead.

          Stop all servers. Run this on each, as the user that owns its data:

              $ consul operator raft replace-entry -data-dir=/var/lib/consul \
                  -index=4711 -term=3

          Start the servers only when all are done. It refuses while a server runs, and
          for entries of membership and those inside a snapshot. It exits with 2 if this
          server does not have the entry. See docs/operate/stopped-entry.md.

        """;

    protected override string FailureText => "Error replacing the entry";

    protected override async Task<int> ExecuteAsync(IReadOnlyList<string> arguments)
    {
        if (_index.Value == 0 || _term.Value == 0 || arguments.Count > 0)
        {
            throw new CommandFailedException("Name the entry with -index and -term, and pass no arguments.");
        }

        var id = new EntryId(new Term(_term.Value), new LogIndex(_index.Value));
        await using OfflineLog log = await OfflineLog.OpenAsync(Path.Combine(DataDirectory(LoadConfig()), "raft")).ConfigureAwait(false);
        if (id.Index <= log.SnapshotEnd)
        {
            throw new CommandFailedException(log.DescribeSnapshotted(id.Index));
        }

        RaftEntry? entry = log.Find(id.Index);
        if (entry is null || entry.Term != id.Term)
        {
            Terminal.PrintLine(entry is null
                ? $"This server's log ends at index {log.Last.Index}, before the entry."
                : $"This server has another entry at index {id.Index}, of term {entry.Term}.");
            Terminal.Print("Nothing was written. If the index and the term are right, this server gets the empty entry from the leader.");
            return ExitCode.NothingFound;
        }

        if (entry.Data.IsEmpty)
        {
            Terminal.Print("The entry is empty already. Nothing was written.");
            return ExitCode.Success;
        }

        await ReplaceAsync(log, entry).ConfigureAwait(false);
        return ExitCode.Success;
    }

    private async Task ReplaceAsync(OfflineLog log, RaftEntry entry)
    {
        if (log.FindObstacle(entry) is { } obstacle)
        {
            throw new CommandFailedException(obstacle);
        }

        if (log.FindOtherOwner() is { } owner)
        {
            throw new CommandFailedException(string.Create(
                CultureInfo.InvariantCulture,
                $"The data belongs to the user {owner}, who could not read a file of root. Run this as that user, such as with runuser."));
        }

        await RefuseRunningServerAsync(log).ConfigureAwait(false);
        PrintEntry(entry);
        Terminal.Print("""
            The write in this entry will be lost.
            This command cannot know whether a server has applied the entry, or whether one that does not respond is stopped.
            If a server has applied the entry or keeps it, the servers will have different data.
            """);
        if (!_yes.Value)
        {
            Confirm("Type yes to replace the entry:", "The replacement was not confirmed. Type yes, or pass -yes.");

            // The question may have waited for minutes, while a service manager restarted a server.
            await RefuseRunningServerAsync(log).ConfigureAwait(false);
        }

        try
        {
            await log.ReplaceAsync(entry.Id).ConfigureAwait(false);
        }
        catch (StorageFullException full)
        {
            throw new CommandFailedException($"{full.Message}. There must be room for one more log segment, and for a copy of the entry.");
        }

        Terminal.PrintLine($"Replaced the entry. The original is in {log.CopyOf(entry.Id)}, and may contain secrets.");
        Terminal.Print("Run the same command on each other server. Start no server before all are done.");
    }

    /// <summary>A server that keeps running has probably applied the entry. One that keeps restarting could still apply it.</summary>
    private async Task RefuseRunningServerAsync(OfflineLog log)
    {
        IReadOnlyList<string> addresses = log.ServerAddresses();
        bool[] runs = await Task.WhenAll(addresses.Select(address => PeerProbe.AcceptsConnectionsAsync(address, Terminal.Clock)))
            .ConfigureAwait(false);
        int running = Array.IndexOf(runs, true);
        if (running >= 0)
        {
            throw new CommandFailedException(
                $"The server at {addresses[running]} is running. If it has applied the entry, replace the servers that stop, "
                + "and not the entry. Otherwise stop all servers first.");
        }
    }
}
