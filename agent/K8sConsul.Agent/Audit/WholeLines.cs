using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Agent.Audit;

/// <summary>Keeps partial lines out of a file of events, because a reader such as jq stops at the first one.</summary>
internal static class WholeLines
{
    /// <summary>More than the longest event.</summary>
    private const int LineBytesMax = 1024 * 1024;

    /// <summary>How each line of <see cref="AuditJson"/> begins.</summary>
    private static ReadOnlySpan<byte> EventStart => "{\"created_at\":"u8;

    /// <summary>Appends all lines or none. A full disk takes a part of them before it fails.</summary>
    public static void Append(Stream file, ReadOnlySpan<byte> lines)
    {
        // Another program may have truncated the file, and the stream would go on at its own offset.
        long end = file.Seek(0, SeekOrigin.End);
        try
        {
            file.Write(lines);
        }
        catch (IOException) when (file.Length > end)
        {
            file.SetLength(end);
            throw;
        }
    }

    /// <summary>Removes the partial event that a crash has left at the end. Other text is kept, and gets a line end.</summary>
    public static void Repair(Stream file)
    {
        long length = file.Length;
        if (length == 0)
        {
            return;
        }

        file.Position = length - 1;
        if (file.ReadByte() == '\n')
        {
            return;
        }

        byte[] tail = new byte[Math.Min(length, LineBytesMax)];
        file.Position = length - tail.Length;
        file.ReadExactly(tail);
        ReadOnlySpan<byte> partial = tail.AsSpan(Array.LastIndexOf(tail, (byte)'\n') + 1);
        if (partial.Length < LineBytesMax && IsPartialEvent(partial))
        {
            file.SetLength(length - partial.Length);
        }
        else
        {
            file.Write("\n"u8);
        }
    }

    private static bool IsPartialEvent(ReadOnlySpan<byte> line)
    {
        // After a power failure, a file system can show zeros in the place of the data.
        int zero = line.IndexOf((byte)0);
        ReadOnlySpan<byte> written = zero < 0 ? line : line[..zero];
        bool beginsAsEvent = written.StartsWith(EventStart) || EventStart.StartsWith(written);
        return beginsAsEvent && (zero >= 0 || !IsJson(line));
    }

    private static bool IsJson(ReadOnlySpan<byte> line)
    {
        try
        {
            _ = GoJsonParser.ParseRequest(line);
            return true;
        }
        catch (GoJsonException)
        {
            return false;
        }
    }
}
