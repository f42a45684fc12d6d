using K8sConsul.Cli.GoFlags;
using K8sConsul.Cli.Output;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Cli.Commands.Kv.History;

internal sealed class TtlCommand : KeyCommand
{
    private readonly Flag<bool> _recurse;

    public TtlCommand(Terminal terminal)
        : base(terminal)
    {
        _recurse = Flags.Bool("recurse", "List all keys with the given prefix that expire.");
        AddFormatFlag();
    }

    protected override string UsageText => """
        Usage: consul kv ttl [options] [KEY_OR_PREFIX]

          Shows when keys expire. "consul kv put -ttl" writes such a key.

              $ consul kv ttl app/banner
              $ consul kv ttl -recurse app/

        """;

    protected override bool IsPrefix => _recurse.Value;

    protected override bool IsReadOnly => true;

    protected override bool ReportsPartialResults => true;

    protected override bool CanBeFiltered => _recurse.Value;

    protected override string FailedText => "Error reading deadlines";

    protected override int Execute(ConsulClient client, string key)
    {
        List<KvTtlEntry> entries = [];
        string after = string.Empty;
        do
        {
            var options = new KvPageOptions { Recurse = _recurse.Value, After = after };
            KvTtlPage page = Read(client, KvHistoryApi.Deadlines(key, options, Http.Query));
            entries.AddRange(page.Entries);
            after = page.Next;
        }
        while (after.Length > 0);

        if (entries.Count == 0)
        {
            NoteEmptyResult(client);
        }

        if (WantsJson)
        {
            return PrintJson(entries, KvHistoryJson.Default.ListKvTtlEntry);
        }

        if (entries.Count == 0)
        {
            string none = _recurse.Value ? "No key with this prefix expires." : "The key is permanent, or does not exist.";
            Terminal.Error(DescribeEmpty("keys that expire", none));
            return ExitCode.Success;
        }

        IEnumerable<string[]> rows = entries.Select(static entry => new[] { entry.Key, entry.TTL, VersionText.TimeOf(entry.Deadline) });
        Terminal.Print(Columns.Format([["Key", "TTL", "Expires (UTC)"], .. rows]));
        return ExitCode.Success;
    }
}
