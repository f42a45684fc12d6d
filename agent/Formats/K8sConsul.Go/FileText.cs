using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace K8sConsul.Go;

/// <summary>The text of a file as its editor saved it: in UTF-8, or in UTF-16 or UTF-32 as Windows does, and with a byte-order mark or without.</summary>
public static class FileText
{
    /// <summary>The same text in UTF-8, without its mark.</summary>
    /// <remarks>UTF-16 without a mark shows by its zero bytes, which no other text has.</remarks>
    public static ReadOnlySpan<byte> ToUtf8(ReadOnlySpan<byte> content)
    {
        Encoding? wide = content switch
        {
            [0xff, 0xfe, 0, 0, ..] => Encoding.UTF32,
            [0, 0, 0xfe, 0xff, ..] => new UTF32Encoding(bigEndian: true, byteOrderMark: true),
            [0xff, 0xfe, ..] or [not 0, 0, not 0, 0, ..] => Encoding.Unicode,
            [0xfe, 0xff, ..] or [0, not 0, 0, not 0, ..] => Encoding.BigEndianUnicode,
            _ => null,
        };
        ReadOnlySpan<byte> text = wide is null ? content : Encoding.UTF8.GetBytes(wide.GetString(content));
        return text.StartsWith("\ufeff"u8) ? text[3..] : text;
    }

    /// <summary>Where a text is not UTF-8, and what to do about it; empty when it is. Nothing tells which code page such a text is in.</summary>
    /// <param name="text">What <see cref="ToUtf8"/> gave.</param>
    public static string FindError(ReadOnlySpan<byte> text)
    {
        if (Utf8.IsValid(text))
        {
            return string.Empty;
        }

        int line = 1;
        int column = 1;
        int at = 0;
        while (Rune.DecodeFromUtf8(text[at..], out Rune rune, out int length) == OperationStatus.Done)
        {
            at += length;
            (line, column) = rune.Value == '\n' ? (line + 1, 1) : (line, column + 1);
        }

        return string.Create(CultureInfo.InvariantCulture, $"line {line}, column {column}: byte 0x{text[at]:x2} is not UTF-8; save the file as UTF-8");
    }
}
