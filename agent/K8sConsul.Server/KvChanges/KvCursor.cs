using System.Buffers;
using System.Buffers.Binary;
using System.Buffers.Text;
using System.Text;
using K8sConsul.State;

namespace K8sConsul.Server.KvChanges;

/// <summary>What a caller's copy of a prefix holds. It grants nothing, so it is neither secret nor signed.</summary>
/// <param name="Index">The copy is that of this applied index.</param>
/// <param name="Position">The last key of the pages so far, which the caller has seen; null once the copy is complete.</param>
internal readonly record struct KvCursor(ulong Index, string? Position)
{
    /// <summary>Of the position without the prefix. Proxies commonly limit a URL to 8 KiB.</summary>
    private const int PositionBytesMax = 1024;

    /// <summary>The scope, the index, and whether a position follows.</summary>
    private const int HeadBytes = IndexOffset + sizeof(ulong) + 1;

    private const int IndexOffset = 16;

    /// <summary>The changes of this many log entries are usually read within a millisecond.</summary>
    private const int RecentEntriesMax = 1000;

    /// <summary>Whether a page may end with this key.</summary>
    public static bool CanHold(string prefix, string key) => Encoding.UTF8.GetByteCount(key.AsSpan(prefix.Length)) <= PositionBytesMax;

    /// <param name="scope">See <see cref="CursorScopes"/>.</param>
    /// <returns>Null unless the text is a cursor of this scope.</returns>
    public static KvCursor? Parse(string text, UInt128 scope, string prefix)
    {
        Span<byte> bytes = stackalloc byte[HeadBytes + PositionBytesMax];
        if (!TryDecode(text, bytes, out int length) || BinaryPrimitives.ReadUInt128BigEndian(bytes) != scope)
        {
            return null;
        }

        string? position = bytes[HeadBytes - 1] == 0 ? null : prefix + Encoding.UTF8.GetString(bytes[HeadBytes..length]);
        return new KvCursor(BinaryPrimitives.ReadUInt64BigEndian(bytes[IndexOffset..]), position);
    }

    /// <returns>The index of a cursor of any scope; 0 if the text is no cursor.</returns>
    public static ulong IndexOf(string text)
    {
        Span<byte> bytes = stackalloc byte[HeadBytes + PositionBytesMax];
        return TryDecode(text, bytes, out _) ? BinaryPrimitives.ReadUInt64BigEndian(bytes[IndexOffset..]) : 0;
    }

    /// <summary>Whether the response needs neither a page of keys nor a long part of the journal.</summary>
    public bool IsRecent(StateSnapshot state) =>
        Position is null && Index >= state.KvJournalFloor && Index <= state.AppliedIndex && state.AppliedIndex - Index <= RecentEntriesMax;

    public string Format(UInt128 scope, string prefix)
    {
        Span<byte> bytes = stackalloc byte[HeadBytes + PositionBytesMax];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, scope);
        BinaryPrimitives.WriteUInt64BigEndian(bytes[IndexOffset..], Index);
        bytes[HeadBytes - 1] = Position is null ? (byte)0 : (byte)1;
        int length = HeadBytes + (Position is null ? 0 : Encoding.UTF8.GetBytes(Position.AsSpan(prefix.Length), bytes[HeadBytes..]));
        return Base64Url.EncodeToString(bytes[..length]);
    }

    private static bool TryDecode(string text, Span<byte> bytes, out int length) =>
        Base64Url.DecodeFromChars(text, bytes, out _, out length) == OperationStatus.Done && length >= HeadBytes;
}
