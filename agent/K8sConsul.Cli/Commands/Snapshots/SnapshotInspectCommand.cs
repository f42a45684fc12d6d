using System.Buffers;
using System.Text;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Cli.Output;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Contracts.Model;
using K8sConsul.Contracts.Snapshot;
using K8sConsul.MessagePack;
using K8sConsul.State.Commands;

namespace K8sConsul.Cli.Commands.Snapshots;

internal sealed class SnapshotInspectCommand : Command
{
    private readonly FormatFlag _format;
    private readonly Flag<long> _kvDepth;
    private readonly Flag<bool> _kvDetails;
    private readonly Flag<string> _kvFilter;
    private readonly SizeTable _types = new();
    private readonly SizeTable _keys = new();

    public SnapshotInspectCommand(Terminal terminal)
        : base(terminal)
    {
        _format = new FormatFlag(Flags);
        _kvDepth = Flags.Int("kvdepth", "How many path segments to group keys by; 0 lists each key. Implies -kvdetails.", 2);
        _kvDetails = Flags.Bool("kvdetails", "Show the space that keys take, by prefix.");
        _kvFilter = Flags.String("kvfilter", "Count only keys with this prefix. Implies -kvdetails.");
    }

    private bool ShowsKeys => _kvDetails.Value || _kvDepth.IsSet || _kvFilter.IsSet;

    protected override string UsageText => """
        Usage: consul snapshot inspect [options] FILE

          Verifies a snapshot file and shows its metadata. With any option, it also
          shows the size of each record type. FILE can also be a raw state.bin, which
          has no checksum; its ID and term come from the meta.json beside it, if any.

            $ consul snapshot inspect backup.snap

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (SnapshotFiles.TryOneFile(arguments, Terminal) is not { } path)
        {
            return ExitCode.Failure;
        }

        if ((_format.Mistake ?? (_kvDepth.Value < 0 ? "-kvdepth must not be negative" : null)) is { } mistake)
        {
            return Fail(mistake);
        }

        if (Directory.Exists(path))
        {
            return Fail($"Error verifying snapshot: failed to decompress snapshot: read {path}: is a directory");
        }

        using FileStream? file = GoFile.TryOpen(path, out string error);
        if (file is null)
        {
            return Fail($"Error opening snapshot file: {error}");
        }

        // Scripts search the plain output for "Index" and "Size", which the table contains too.
        bool showsTypes = _format.IsSet || ShowsKeys;
        if (TryRead(file, showsTypes, out error) is not { } meta)
        {
            return Fail($"Error verifying snapshot: {error}");
        }

        string types = showsTypes ? "\n" + _types.Format("Type") : string.Empty;
        string keys = ShowsKeys ? "\n\n" + _keys.Format("Key Name") : string.Empty;
        Terminal.Print(_format.IsJson ? ToJson(meta) : Format(meta) + types + keys, _format.IsJson);
        return ExitCode.Success;
    }

    private SnapshotMeta? TryRead(FileStream file, bool countsRecords, out string error)
    {
        if (RawState.TryReadIndex(file) is { } index)
        {
            return RawState.TryRead(file, index, Count, out error);
        }

        return countsRecords ? SnapshotRecords.TryRead(file, Count, out error) : SnapshotArchive.TryVerify(file, out error);
    }

    private void Count(CommandType type, ReadOnlySpan<byte> body)
    {
        int bytes = 1 + body.Length;
        _types.Add(SnapshotRecords.NameOf(type), bytes);
        if (ShowsKeys && type == CommandType.Kv && KeyOf(body) is var key && key.StartsWith(_kvFilter.Value, StringComparison.Ordinal))
        {
            _keys.Add(_kvDepth.Value == 0 ? key : string.Join('/', key.Split('/').Take(int.CreateSaturating(_kvDepth.Value))), bytes);
        }
    }

    private static string KeyOf(ReadOnlySpan<byte> entry)
    {
        var reader = new MsgPackReader(entry);
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            if (reader.ReadTextBytes().SequenceEqual("Key"u8))
            {
                return reader.ReadText();
            }

            reader.Skip();
        }

        throw new MsgPackFormatException("a KV entry has no key");
    }

    private string ToJson(SnapshotMeta meta)
    {
        var text = new ArrayBufferWriter<byte>();
        var json = new GoJsonWriter(text, pretty: true, indent: "   ");
        json.BeginObject();
        json.Name("Meta"u8);
        SnapshotJson.WriteMeta(json, meta);
        json.Name("Stats"u8);
        _types.Write(json);
        json.Name("StatsKV"u8);
        _keys.Write(json);
        json.Name("TotalSize"u8);
        json.Number(_types.TotalBytes);
        json.Name("TotalSizeKV"u8);
        json.Number(_keys.TotalBytes);
        json.EndObject();
        return Encoding.UTF8.GetString(text.WrittenSpan);
    }

    /// <summary>With an empty line at the end.</summary>
    private static string Format(SnapshotMeta meta)
    {
        return TabWriter.Format(
            $"ID\t{meta.ID}\nSize\t{meta.Size}\nIndex\t{meta.Index}\nTerm\t{meta.Term}\nVersion\t{meta.Version}\n");
    }
}
