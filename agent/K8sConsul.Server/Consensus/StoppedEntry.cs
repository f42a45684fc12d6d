using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using K8sConsul.MessagePack;
using K8sConsul.Raft;
using K8sConsul.State.Commands;

namespace K8sConsul.Server.Consensus;

/// <summary>The entry that a server was applying when it stopped, and the text that names it.</summary>
/// <param name="Entry">If the server was publishing several entries at once, the last of them.</param>
/// <param name="First">The first of those entries; otherwise the index of <paramref name="Entry"/>.</param>
public readonly record struct StoppedEntry(RaftEntry Entry, LogIndex First)
{
    /// <summary>The room that <see cref="Write"/> needs.</summary>
    public const int TextBytesMax = 512;

    /// <summary>It precedes a format version, as <see cref="StateCommand.Encode()"/> writes it.</summary>
    private const byte VersionPrefix = 255;

    private const string Unknown = "Unknown";

    private static readonly string[] _kinds =
        [.. Enumerable.Range(0, byte.MaxValue + 1).Select(static type => Enum.GetName((CommandType)type) ?? Unknown)];

    /// <summary>Creates the names of the kinds now. After that, <see cref="Write"/> allocates nothing for a leader's entry.</summary>
    public static void Prepare() => RuntimeHelpers.RunClassConstructor(typeof(StoppedEntry).TypeHandle);

    /// <summary>The type of the entry's command, which its first bytes tell without decoding it.</summary>
    public static string KindOf(RaftEntry entry) => entry.Type switch
    {
        EntryType.Configuration => "Configuration",
        _ when entry.Data.IsEmpty => "Empty",
        EntryType.Noop => "ClusterId",
        _ => CommandOf(entry, out _) is [byte type, ..] ? _kinds[type] : Unknown,
    };

    /// <summary>The type byte and the body of a command. They are empty if the version prefix is damaged.</summary>
    /// <param name="entry">Of the type <see cref="EntryType.Command"/>.</param>
    /// <param name="version">The format version that the entry states, or zero.</param>
    internal static ReadOnlySpan<byte> CommandOf(RaftEntry entry, out long version)
    {
        version = 0;
        ReadOnlySpan<byte> data = entry.Data.Span;
        if (data is not [VersionPrefix, ..])
        {
            return data;
        }

        try
        {
            var prefix = new MsgPackReader(data[1..]);
            version = prefix.ReadInt();
            return prefix.Remaining;
        }
        catch (MsgPackFormatException)
        {
            return default;
        }
    }

    /// <summary>Writes the entry's facts and the next step as UTF-8, without a line end.</summary>
    /// <returns>The number of bytes.</returns>
    public int Write(Span<byte> into)
    {
        Span<byte> rest = into;
        Append(ref rest, "index="u8, Entry.Index.Value);
        Append(ref rest, " term="u8, Entry.Term.Value);
        Append(ref rest, " kind="u8);
        rest = rest[Encoding.UTF8.GetBytes(KindOf(Entry), rest)..];
        Append(ref rest, " bytes="u8, (ulong)Entry.Data.Length);
        if (First < Entry.Index)
        {
            Append(ref rest, ". The cause may be any entry from index "u8, First.Value);
            Append(ref rest, " on, because they were applied together"u8);
        }

        Append(ref rest, ". If this repeats at each start, run \"consul operator raft show-entry -index="u8, Entry.Index.Value);
        Append(ref rest, "\", and see docs/operate/stopped-entry.md"u8);
        return into.Length - rest.Length;
    }

    public override string ToString()
    {
        Span<byte> text = stackalloc byte[TextBytesMax];
        return Encoding.UTF8.GetString(text[..Write(text)]);
    }

    private static void Append(ref Span<byte> rest, ReadOnlySpan<byte> text)
    {
        text.CopyTo(rest);
        rest = rest[text.Length..];
    }

    private static void Append(ref Span<byte> rest, ReadOnlySpan<byte> text, ulong number)
    {
        Append(ref rest, text);
        number.TryFormat(rest, out int written, provider: CultureInfo.InvariantCulture);
        rest = rest[written..];
    }
}
