using System.Globalization;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Mesh;

namespace K8sConsul.Cli.Commands.Kv;

/// <summary>One element of an export. Names of members do not care about case.</summary>
internal readonly record struct KvImportEntry(string Key, ulong Flags, string Value)
{
    /// <summary>What the HTTP API and the exports of later releases have beside the three: an import makes it anew, or has no place for it.</summary>
    private static readonly string[] _passedOver = ["createindex", "modifyindex", "lockindex", "session", "namespace", "partition"];

    /// <param name="data">The whole file.</param>
    /// <param name="warnings">Members that nobody knows are added; where one may be a misspelt value, the entry is refused.</param>
    /// <param name="error">Go's text; empty when parsed.</param>
    /// <returns>Null when refused.</returns>
    public static List<KvImportEntry>? TryParse(ReadOnlySpan<byte> data, List<string> warnings, out string error)
    {
        error = string.Empty;
        try
        {
            ReadOnlySpan<byte> text = FileText.ToUtf8(data);
            if (FileText.FindError(text) is { Length: > 0 } mistake)
            {
                throw new GoJsonException(mistake);
            }

            GoJsonValue root = ParseWhole(text);
            return root.Kind switch
            {
                GoJsonKind.Array => root.Items.Select((item, index) => Read(item, index + 1, warnings)).ToList(),
                GoJsonKind.Null => [],
                _ => throw new GoJsonException($"json: cannot unmarshal {root.GoKind} into Go value of type []*impexp.Entry"),
            };
        }
        catch (GoJsonException refused)
        {
            error = refused.Message;
            return null;
        }
    }

    /// <summary>As json.Unmarshal: one value and nothing behind it.</summary>
    private static GoJsonValue ParseWhole(ReadOnlySpan<byte> data)
    {
        GoJsonValue root;
        try
        {
            // At its end Go's scanner reads one more blank, and complains about that where a word or number is cut short.
            root = GoJsonParser.Parse([.. data, (byte)' ']);
        }
        catch (GoJsonException refused) when (refused.IsEndOfInput)
        {
            throw new GoJsonException("unexpected end of JSON input");
        }

        ReadOnlySpan<byte> rest = BehindValue(data).TrimStart(" \t\r\n"u8);
        return rest.IsEmpty ? root : throw new GoJsonException($"invalid character '{(char)rest[0]}' after top-level value");
    }

    /// <summary>Of a text known to begin with a value.</summary>
    private static ReadOnlySpan<byte> BehindValue(ReadOnlySpan<byte> text)
    {
        text = text.TrimStart(" \t\r\n"u8);
        switch (text[0])
        {
            case (byte)'t' or (byte)'n':
                return text[4..];
            case (byte)'f':
                return text[5..];
            case not ((byte)'{' or (byte)'[' or (byte)'"'):
                return text.TrimStart("+-.0123456789eE"u8);
        }

        int depth = 0;
        bool inString = false;
        for (int i = 0; i < text.Length; i++)
        {
            switch (text[i])
            {
                case (byte)'\\' when inString:
                    i++;
                    break;
                case (byte)'"':
                    inString = !inString;
                    break;
                case (byte)'{' or (byte)'[' when !inString:
                    depth++;
                    break;
                case (byte)'}' or (byte)']' when !inString:
                    depth--;
                    break;
            }

            if (depth == 0 && !inString)
            {
                return text[(i + 1)..];
            }
        }

        return [];
    }

    private static KvImportEntry Read(GoJsonValue item, int number, List<string> warnings)
    {
        if (item.Kind != GoJsonKind.Object)
        {
            // HashiCorp's program crashes on a null here.
            throw new GoJsonException($"json: cannot unmarshal {item.GoKind} into Go value of type impexp.Entry");
        }

        var entry = new KvImportEntry(string.Empty, 0, string.Empty);
        bool hasValue = false;
        var unknown = new List<string>();
        foreach ((string name, GoJsonValue value) in item.Members)
        {
            string known = name.ToLowerInvariant();
            hasValue |= known is "value";
            if (known is "namespace" or "partition" && !value.IsNull && !MeshNames.IsDefaultTenant(TextOf(value, known)))
            {
                throw new GoJsonException(string.Create(
                    CultureInfo.InvariantCulture,
                    $"entry {number} is in the {known} {GoText.Quote(value.Text)}, and {known}s are a Consul Enterprise feature"));
            }

            if (known is not ("key" or "value" or "flags"))
            {
                if (!_passedOver.Contains(known, StringComparer.Ordinal))
                {
                    unknown.Add(GoText.Quote(name));
                }

                continue;
            }

            if (value.IsNull)
            {
                continue;
            }

            entry = known switch
            {
                "key" => entry with { Key = TextOf(value, "key") },
                "value" => entry with { Value = TextOf(value, "value") },
                _ => entry with { Flags = NumberOf(value) },
            };
        }

        if (unknown.Count > 0)
        {
            string place = string.Create(CultureInfo.InvariantCulture, $"entry {number} (key {GoText.Quote(entry.Key)}) has unknown fields: {string.Join(", ", unknown)}");
            if (!hasValue)
            {
                throw new GoJsonException($"{place}, and no \"value\"");
            }

            warnings.Add($"{place}; they are not imported");
        }

        return entry;
    }

    private static string TextOf(GoJsonValue value, string field)
    {
        return value.Kind == GoJsonKind.String
            ? value.Text
            : throw new GoJsonException($"json: cannot unmarshal {value.GoKind} into Go struct field Entry.{field} of type string");
    }

    private static ulong NumberOf(GoJsonValue value)
    {
        if (value.Kind != GoJsonKind.Number)
        {
            throw new GoJsonException($"json: cannot unmarshal {value.GoKind} into Go struct field Entry.flags of type uint64");
        }

        return ulong.TryParse(value.Text, NumberStyles.None, CultureInfo.InvariantCulture, out ulong number)
            ? number
            : throw new GoJsonException($"json: cannot unmarshal number {value.Text} into Go struct field Entry.flags of type uint64");
    }
}
