using System.Text;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;

namespace K8sConsul.Cli.Commands.Kv;

internal sealed class KvImportCommand : ClientCommand
{
    private readonly Flag<string> _prefix;

    public KvImportCommand(Terminal terminal)
        : base(terminal, ClientFlagSets.Server | ClientFlagSets.Namespace)
    {
        _prefix = Flags.String("prefix", "A prefix under which to import the keys.");
    }

    protected override string UsageText => """
        Usage: consul kv import [DATA]

          Imports keys from the JSON output of "consul kv export".

          Read the data from a file:

              $ consul kv import @filename.json

          Read the data from standard input:

              $ cat filename.json | consul kv import -

          You can also give the JSON as the argument, quoted for your shell.

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        byte[]? data = TryLoad(arguments, out string error);
        if (data is null)
        {
            return Fail($"Error! {error}");
        }

        using ConsulClient? client = TryConnect();
        if (client is null)
        {
            return ExitCode.Failure;
        }

        List<string> warnings = [];
        List<KvImportEntry>? entries = KvImportEntry.TryParse(data, warnings, out error);
        if (entries is null)
        {
            return Fail($"Cannot unmarshal data: {error}");
        }

        foreach (string warning in warnings)
        {
            Terminal.Error($"Warning: {warning}");
        }

        if (entries.Count == 0)
        {
            Warn("The data has no keys, so nothing was imported.");
        }

        // The agent redirects to the normalized path, which would be outside the prefix.
        if (_prefix.Value.Length > 0 && entries.Exists(static entry => $"/{entry.Key}/".Contains("/../", StringComparison.Ordinal)))
        {
            return Fail("Error! With -prefix, no key may contain a \"..\" segment");
        }

        return TryDecode(entries) is { } values ? Write(client, entries, values) : ExitCode.Failure;
    }

    /// <summary>All of them before the first is written: a mistake at the end of a file must not leave half of it in the store.</summary>
    private List<byte[]>? TryDecode(List<KvImportEntry> entries)
    {
        var values = new List<byte[]>(entries.Count);
        foreach (KvImportEntry entry in entries)
        {
            if (GoBase64.TryDecode(Encoding.UTF8.GetBytes(entry.Value), out string error) is not { } value)
            {
                Terminal.Error($"Error base 64 decoding value for key {entry.Key}: {error}");
                return null;
            }

            values.Add(value);
        }

        return values;
    }

    /// <summary>One by one, and no further than the first that fails; what was written before stays.</summary>
    private int Write(ConsulClient client, List<KvImportEntry> entries, List<byte[]> values)
    {
        foreach ((KvImportEntry entry, byte[] value) in entries.Zip(values))
        {
            string key = _prefix.Value.Trim('/') is { Length: > 0 } folder ? $"{folder}/{entry.Key.TrimStart('/')}" : entry.Key;
            string failed = $"Error! Failed writing data for key {key}";
            if (KvKey.Reason(key) is { } reason)
            {
                return Fail($"{failed}: {reason}");
            }

            if (!TrySend(client, KvApi.Put(key, value, new KvWriteOptions { Flags = entry.Flags }), failed, out _))
            {
                return ExitCode.Failure;
            }

            Terminal.Print($"Imported: {key}");
        }

        return ExitCode.Success;
    }

    private byte[]? TryLoad(IReadOnlyList<string> arguments, out string error)
    {
        error = arguments.Count switch
        {
            0 => "Missing DATA argument",
            1 when arguments[0].Length == 0 => "Empty DATA argument",
            1 => string.Empty,
            _ => $"Too many arguments (expected 1, got {arguments.Count})",
        };
        return error.Length > 0 ? null : DataArgument.TryLoad(arguments[0], Terminal, out error);
    }
}
