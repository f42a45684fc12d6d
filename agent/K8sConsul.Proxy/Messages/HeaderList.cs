using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;

namespace K8sConsul.Proxy.Messages;

/// <summary>The fields that the proxy interprets. Those from <see cref="Connection"/> on concern one connection only.</summary>
internal enum HeaderKind : byte
{
    Other,
    Host,
    ContentLength,
    Cookie,
    Connection,
    TransferEncoding,
    Upgrade,
    Te,
    KeepAlive,

    /// <summary>A name that begins with a colon, in HTTP/2.</summary>
    Pseudo,
}

/// <summary>Header or trailer lines as they came: in their order, with their spelling, and with repeated names apart.</summary>
internal sealed partial class HeaderList
{
    private const int InitialFields = 8;

    /// <summary>Longer lines are encoded on the heap.</summary>
    private const int StackBytesMax = 512;

    private byte[] _bytes;
    private Field[] _fields;
    private int _used;

    /// <summary>Has the <see cref="BitOf"/> each name that was added. Most searches are for absent names, and end here.</summary>
    private ulong _nameLengths;

    public HeaderList(int capacityBytes = 128)
    {
        Arrays spare = TakeSpare();
        _bytes = spare.Bytes is { } bytes && bytes.Length >= capacityBytes ? bytes : NewBytes(capacityBytes);
        _fields = spare.Fields ?? new Field[InitialFields];
    }

    public int Count { get; private set; }

    /// <summary>The length of all names and values.</summary>
    public int Bytes { get; private set; }

    /// <summary>The value of the first <c>Host</c> line; empty if there is none.</summary>
    public ReadOnlySpan<byte> Host => IndexOf(HeaderKind.Host) is >= 0 and int index ? ValueAt(index) : [];

    // Inlining these two and ByteBuffer.Extend saves a request about 750 instructions in the native program.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReadOnlySpan<byte> NameAt(int index) => _fields[index].NameIn(_bytes);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReadOnlySpan<byte> ValueAt(int index) => _fields[index].ValueIn(_bytes);

    public HeaderKind KindAt(int index) => _fields[index].Kind;

    /// <summary>Whether HPACK marked the field as never to be indexed, which an intermediary must keep (RFC 7541 §6.2.3).</summary>
    public bool IsSensitiveAt(int index) => _fields[index].IsSensitive;

    public void Add(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, bool isSensitive = false)
    {
        int length = name.Length + value.Length;
        if (_used + length > _bytes.Length)
        {
            Array.Resize(ref _bytes, Math.Max(2 * _bytes.Length, _used + length));
        }

        if (Count == _fields.Length)
        {
            Array.Resize(ref _fields, Math.Max(2 * Count, InitialFields));
        }

        name.CopyTo(_bytes.AsSpan(_used));
        value.CopyTo(_bytes.AsSpan(_used + name.Length));
        _fields[Count++] = new Field(_used, name.Length, value.Length, KindOf(name), isSensitive);
        _nameLengths |= BitOf(name.Length);
        _used += length;
        Bytes += length;
    }

    public HeaderList Copy()
    {
        var copy = new HeaderList(Bytes);
        for (int i = 0; i < Count; i++)
        {
            copy.Add(NameAt(i), ValueAt(i), IsSensitiveAt(i));
        }

        return copy;
    }

    public void Prepend(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        Add(name, value);
        Field added = _fields[Count - 1];
        _fields.AsSpan(0, Count - 1).CopyTo(_fields.AsSpan(1));
        _fields[0] = added;
    }

    /// <summary>Adds text, as UTF-8. A character that could end the line becomes a space (RFC 9110 §5.5).</summary>
    public void Add(string name, string value)
    {
        int length = name.Length + Encoding.UTF8.GetByteCount(value);
        Span<byte> line = length <= StackBytesMax ? stackalloc byte[length] : new byte[length];
        Span<byte> bytes = line[name.Length..];
        Encoding.ASCII.GetBytes(name, line);
        Encoding.UTF8.GetBytes(value, bytes);
        bytes.Replace((byte)'\r', (byte)' ');
        bytes.Replace((byte)'\n', (byte)' ');
        bytes.Replace((byte)0, (byte)' ');
        Add(line[..name.Length], HttpSyntax.Trim(bytes));
    }

    public void Add(string name, long value) => Add(name, value.ToString(CultureInfo.InvariantCulture));

    /// <summary>Adds those lines of another list that have this name, or all of them.</summary>
    public void AddFrom(HeaderList other, string? name = null)
    {
        for (int i = 0; i < other.Count; i++)
        {
            if (name is null || Ascii.EqualsIgnoreCase(other.NameAt(i), name))
            {
                Add(other.NameAt(i), other.ValueAt(i), other.IsSensitiveAt(i));
            }
        }
    }

    public void Set(string name, string value)
    {
        Remove(name);
        Add(name, value);
    }

    public void RemoveAt(int index)
    {
        Bytes -= _fields[index].NameLength + _fields[index].ValueLength;
        Count--;
        _fields.AsSpan(index + 1, Count - index).CopyTo(_fields.AsSpan(index));
    }

    /// <returns>Whether there was such a line.</returns>
    public bool Remove(string name)
    {
        int count = Count;
        for (int i = IndexOf(name); i >= 0; i = IndexOf(name, i))
        {
            RemoveAt(i);
        }

        return Count < count;
    }

    public int IndexOf(string name, int start = 0)
    {
        if ((_nameLengths & BitOf(name.Length)) == 0)
        {
            return -1;
        }

        for (int i = start; i < Count; i++)
        {
            if (_fields[i].NameLength == name.Length && Ascii.EqualsIgnoreCase(NameAt(i), name))
            {
                return i;
            }
        }

        return -1;
    }

    /// <summary>The kind was determined when the line was added, so this compares no names.</summary>
    public int IndexOf(HeaderKind kind)
    {
        for (int i = 0; i < Count; i++)
        {
            if (_fields[i].Kind == kind)
            {
                return i;
            }
        }

        return -1;
    }

    /// <summary>The value of the first line with this name; empty if there is none.</summary>
    public ReadOnlySpan<byte> First(string name) => IndexOf(name) is >= 0 and int index ? ValueAt(index) : [];

    /// <summary>All values of a name, joined and read as UTF-8; null if there is none.</summary>
    public string? Text(string name) => IndexOf(name) is >= 0 and int first ? Encoding.UTF8.GetString(Joined(name, first)) : null;

    /// <summary>Replaces the lines of a repeated name with one line that has the value of <see cref="Text"/>.</summary>
    public void Join(string name)
    {
        int first = IndexOf(name);
        if (first >= 0 && IndexOf(name, first + 1) >= 0)
        {
            ReadOnlySpan<byte> spelling = NameAt(first);
            ReadOnlySpan<byte> value = Joined(name, first);
            Remove(name);
            Add(spelling, value);
        }
    }

    /// <summary>The values of a name from the line at <paramref name="first"/> on, as one value.</summary>
    public ReadOnlySpan<byte> Joined(string name, int first)
    {
        List<byte>? joined = null;
        for (int i = IndexOf(name, first + 1); i >= 0; i = IndexOf(name, i + 1))
        {
            joined ??= [.. ValueAt(first)];
            joined.AddRange(KindAt(first) == HeaderKind.Cookie ? "; "u8 : ","u8);
            joined.AddRange(ValueAt(i));
        }

        return joined is null ? ValueAt(first) : joined.ToArray();
    }

    private static ulong BitOf(int nameLength) => 1UL << (nameLength & 63);

    /// <summary>Ignores case. That takes about 120 instructions, so the first letter and the usual spelling are compared before.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool Is(ReadOnlySpan<byte> name, ReadOnlySpan<byte> usual) =>
        (name[0] | 0x20) == (usual[0] | 0x20) && (name.SequenceEqual(usual) || Ascii.EqualsIgnoreCase(name, usual));

    private static HeaderKind KindOf(ReadOnlySpan<byte> name) => name.Length switch
    {
        > 0 when name[0] == ':' => HeaderKind.Pseudo,
        2 when Is(name, "TE"u8) => HeaderKind.Te,
        4 when Is(name, "Host"u8) => HeaderKind.Host,
        6 when Is(name, "Cookie"u8) => HeaderKind.Cookie,
        7 when Is(name, "Upgrade"u8) => HeaderKind.Upgrade,
        10 when Is(name, "Connection"u8) => HeaderKind.Connection,
        10 when Is(name, "Keep-Alive"u8) => HeaderKind.KeepAlive,
        14 when Is(name, "Content-Length"u8) => HeaderKind.ContentLength,
        16 when Is(name, "Proxy-Connection"u8) => HeaderKind.KeepAlive,
        17 when Is(name, "Transfer-Encoding"u8) => HeaderKind.TransferEncoding,
        _ => HeaderKind.Other,
    };

    /// <summary>The value follows the name in the array.</summary>
    private readonly record struct Field(int Start, int NameLength, int ValueLength, HeaderKind Kind, bool IsSensitive)
    {
        public ReadOnlySpan<byte> NameIn(byte[] bytes) => bytes.AsSpan(Start, NameLength);

        public ReadOnlySpan<byte> ValueIn(byte[] bytes) => bytes.AsSpan(Start + NameLength, ValueLength);
    }
}
