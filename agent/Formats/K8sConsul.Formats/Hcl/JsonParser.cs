using System.Globalization;
using System.Text;
using K8sConsul.Go;

namespace K8sConsul.Hcl;

/// <summary>JSON to the same tree as HCL, with the error texts of Go's decoder.</summary>
public static class JsonParser
{
    /// <summary>Reads a whole text, in UTF-8 or UTF-16. A bare <c>null</c> counts as an empty object.</summary>
    public static ParseOutcome Parse(ReadOnlySpan<byte> source)
    {
        return Parse(source, asHcl: false);
    }

    /// <summary>
    /// HCL's rules: a comma may stand behind the last value, a repeated block joins the earlier ones, an object is also a list of one,
    /// and whole numbers are told from others.
    /// </summary>
    /// <remarks>
    /// Consul's own reader ends an object where a comma is missing, and drops the rest of it and a list's flags. Here the first is refused and
    /// the second are kept.
    /// </remarks>
    internal static ParseOutcome ParseAsHcl(ReadOnlySpan<byte> source)
    {
        return Parse(source, asHcl: true);
    }

    /// <summary>The members of an object that <see cref="ParseAsHcl"/> accepts.</summary>
    internal static IReadOnlyList<HclItem> ReadItems(ReadOnlySpan<byte> source)
    {
        return ((HclObjectNode)new JsonReader(source, asHcl: true).ReadFile()).Items;
    }

    private static ParseOutcome Parse(ReadOnlySpan<byte> source, bool asHcl)
    {
        if (source.Length > SourceLimits.SourceBytesMax)
        {
            return ParseOutcome.Refused(SourceLimits.TooLarge(source.Length));
        }

        source = FileText.ToUtf8(source);
        if (FileText.FindError(source) is { Length: > 0 } mistake)
        {
            return ParseOutcome.Refused(mistake);
        }

        try
        {
            HclNode root = new JsonReader(source, asHcl).ReadFile();
            var replaced = new List<ReplacedKey>();
            return root switch
            {
                HclObjectNode whole when asHcl => HclMerge.ToOutcome(whole.Items, whole.Position),
                HclObjectNode whole => ParseOutcome.Accepted(ToObject(whole, replaced), replaced),
                HclLiteralNode { Token.Type: HclTokenType.Null } => ParseOutcome.Accepted(new ConfigObject([], root.Position), []),
                _ => ParseOutcome.Refused($"json: cannot unmarshal {JsonKind(root)} into Go value of type map[string]interface {{}}"),
            };
        }
        catch (HclRefusedException refused)
        {
            return ParseOutcome.Refused(refused.Message, refused.Position);
        }
    }

    private static string JsonKind(HclNode value)
    {
        return value switch
        {
            HclListNode => "array",
            HclLiteralNode { Token.Type: HclTokenType.JsonText } => "string",
            HclLiteralNode { Token.Type: HclTokenType.Bool } => "bool",
            _ => "number",
        };
    }

    private static ConfigObject ToObject(HclObjectNode node, List<ReplacedKey> replaced)
    {
        var members = new List<KeyValuePair<string, ConfigValue>>(node.Items.Count);
        var keys = new HashSet<string>(StringComparer.Ordinal);
        foreach (HclItem item in node.Items)
        {
            string key = item.KeyText(0);
            if (!keys.Add(key))
            {
                replaced.Add(new ReplacedKey(key, item.Position));
            }

            members.Add(new KeyValuePair<string, ConfigValue>(key, ToValue(item.Value, replaced)));
        }

        return new ConfigObject(members, node.Position);
    }

    private static ConfigValue ToValue(HclNode node, List<ReplacedKey> replaced)
    {
        return node switch
        {
            HclObjectNode inner => ToObject(inner, replaced),
            HclListNode list => new ConfigList([.. list.Items.Select(item => ToValue(item, replaced))], isBlocks: false, list.Position),
            HclLiteralNode literal => ToScalar(literal.Token),
            _ => throw new System.Diagnostics.UnreachableException(),
        };
    }

    private static ConfigValue ToScalar(HclToken token)
    {
        switch (token.Type)
        {
            case HclTokenType.JsonText:
                return new ConfigText(token.Text, token.Position);
            case HclTokenType.Bool:
                return new ConfigFlag(string.Equals(token.Text, "true", StringComparison.Ordinal), token.Position);
            case HclTokenType.Null:
                return new ConfigNull(token.Position);
            default:
                // The reader has refused what does not fit.
                _ = HclLiteral.TryParseReal(token.Text, out double real, out _);
                return new ConfigReal(real, token.Text, token.Position);
        }
    }

    private ref struct JsonReader
    {
        private readonly ReadOnlySpan<byte> _source;
        private readonly bool _asHcl;
        private int _at;
        private int _line;

        // The column is counted up to here; it goes on from there, as generated files may be one long line.
        private int _columnAt;
        private int _column;
        private int _nesting;

        // A value that is well formed but does not fit a number is told only when the whole text is well formed.
        private string? _unfitting;

        public JsonReader(ReadOnlySpan<byte> source, bool asHcl)
        {
            _source = source;
            _asHcl = asHcl;
            _line = 1;
            _column = 1;
        }

        public HclNode ReadFile()
        {
            SkipBlanks();
            HclNode value = ReadValue();
            SkipBlanks();
            if (_at < _source.Length)
            {
                throw Invalid("after top-level value");
            }

            return _unfitting is null ? value : throw new HclRefusedException(_unfitting);
        }

        private HclNode ReadValue()
        {
            SourcePosition position = Here();
            switch (Peek())
            {
                case (byte)'{':
                    return ReadObject(position);
                case (byte)'[':
                    return ReadArray(position);
                case (byte)'"':
                    return new HclLiteralNode(new HclToken(HclTokenType.JsonText, position, ReadText()));
                case (byte)'t':
                    TakeWord("true");
                    return new HclLiteralNode(new HclToken(HclTokenType.Bool, position, "true"));
                case (byte)'f':
                    TakeWord("false");
                    return new HclLiteralNode(new HclToken(HclTokenType.Bool, position, "false"));
                case (byte)'n':
                    TakeWord("null");
                    return new HclLiteralNode(new HclToken(HclTokenType.Null, position, string.Empty));
                case (byte)'-' or (>= (byte)'0' and <= (byte)'9'):
                    return ReadNumber(position);
                default:
                    throw Invalid("looking for beginning of value");
            }
        }

        private HclObjectNode ReadObject(SourcePosition position)
        {
            Enter();
            var members = new List<HclItem>();
            if (Peek() == '}')
            {
                Leave();
                return new HclObjectNode(members, position);
            }

            while (true)
            {
                if (Peek() != '"')
                {
                    throw Invalid("looking for beginning of object key string");
                }

                SourcePosition keyPosition = Here();
                var key = new HclToken(HclTokenType.JsonText, keyPosition, ReadText());
                SkipBlanks();
                if (Peek() != ':')
                {
                    throw Invalid("after object key");
                }

                _at++;
                SkipBlanks();
                members.Add(new HclItem([key], ReadValue()));
                SkipBlanks();
                byte next = Peek();
                if (next is not ((byte)'}' or (byte)','))
                {
                    throw Invalid("after object key:value pair");
                }

                if (next == ',')
                {
                    _at++;
                    SkipBlanks();
                }

                if (next == '}' || (_asHcl && Peek() == '}'))
                {
                    Leave();
                    return new HclObjectNode(members, position);
                }
            }
        }

        private HclListNode ReadArray(SourcePosition position)
        {
            Enter();
            var items = new List<HclNode>();
            if (Peek() == ']')
            {
                Leave();
                return new HclListNode(items, position);
            }

            while (true)
            {
                items.Add(ReadValue());
                SkipBlanks();
                byte next = Peek();
                if (next is not ((byte)']' or (byte)','))
                {
                    throw Invalid("after array element");
                }

                if (next == ',')
                {
                    _at++;
                    SkipBlanks();
                }

                if (next == ']' || (_asHcl && Peek() == ']'))
                {
                    Leave();
                    return new HclListNode(items, position);
                }
            }
        }

        private void TakeWord(string word)
        {
            for (int i = 0; i < word.Length; i++)
            {
                if (Peek() != word[i])
                {
                    throw Invalid($"in literal {word} (expecting '{word[i]}')");
                }

                _at++;
            }
        }

        private HclLiteralNode ReadNumber(SourcePosition position)
        {
            int start = _at;
            bool whole = true;
            if (Peek() == '-')
            {
                _at++;
            }

            if (Peek() == '0')
            {
                _at++;
            }
            else
            {
                TakeDigits("in numeric literal");
            }

            if (_at < _source.Length && _source[_at] == '.')
            {
                _at++;
                whole = false;
                TakeDigits("after decimal point in numeric literal");
            }

            if (_at < _source.Length && _source[_at] is (byte)'e' or (byte)'E')
            {
                _at++;
                whole = false;
                if (Peek() is (byte)'+' or (byte)'-')
                {
                    _at++;
                }

                TakeDigits("in exponent of numeric literal");
            }

            string text = Encoding.ASCII.GetString(_source[start.._at]);
            if (whole && _asHcl && long.TryParse(text, CultureInfo.InvariantCulture, out _))
            {
                return new HclLiteralNode(new HclToken(HclTokenType.Number, position, text));
            }

            if (!HclLiteral.TryParseReal(text, out _, out _))
            {
                _unfitting ??= $"json: cannot unmarshal number {text} into Go value of type float64";
            }

            return new HclLiteralNode(new HclToken(HclTokenType.Float, position, text));
        }

        private void TakeDigits(string context)
        {
            if (!char.IsAsciiDigit((char)Peek()))
            {
                throw Invalid(context);
            }

            while (_at < _source.Length && char.IsAsciiDigit((char)_source[_at]))
            {
                _at++;
            }
        }

        private string ReadText()
        {
            _at++;
            int start = _at;
            while (Peek() is not ((byte)'"' or (byte)'\\') and >= 0x20)
            {
                _at++;
            }

            string plain = Encoding.UTF8.GetString(_source[start.._at]);
            if (Peek() == '"')
            {
                _at++;
                return plain;
            }

            return ReadEscapedText(new StringBuilder(plain));
        }

        private string ReadEscapedText(StringBuilder text)
        {
            while (true)
            {
                byte c = Peek();
                switch (c)
                {
                    case (byte)'"':
                        _at++;
                        return Repaired(text);
                    case (byte)'\\':
                        _at++;
                        text.Append(ReadEscape());
                        break;
                    case < 0x20:
                        throw Invalid("in string literal");
                    default:
                        int start = _at;
                        while (Peek() is not ((byte)'"' or (byte)'\\') and >= 0x20)
                        {
                            _at++;
                        }

                        text.Append(Encoding.UTF8.GetString(_source[start.._at]));
                        break;
                }
            }
        }

        private char ReadEscape()
        {
            byte c = Peek();
            switch (c)
            {
                case (byte)'b':
                    _at++;
                    return '\b';
                case (byte)'f':
                    _at++;
                    return '\f';
                case (byte)'n':
                    _at++;
                    return '\n';
                case (byte)'r':
                    _at++;
                    return '\r';
                case (byte)'t':
                    _at++;
                    return '\t';
                case (byte)'"' or (byte)'\\' or (byte)'/':
                    _at++;
                    return (char)c;
                case (byte)'u':
                    _at++;
                    return ReadCodeUnit();
                default:
                    throw Invalid("in string escape code");
            }
        }

        private char ReadCodeUnit()
        {
            int code = 0;
            for (int i = 0; i < 4; i++)
            {
                byte c = Peek();
                if (!char.IsAsciiHexDigit((char)c))
                {
                    throw Invalid("in \\u hexadecimal character escape");
                }

                code = (code * 16) + Convert.ToInt32(((char)c).ToString(), 16);
                _at++;
            }

            return (char)code;
        }

        /// <summary>A half of a surrogate pair becomes the replacement character.</summary>
        private static string Repaired(StringBuilder text)
        {
            var repaired = new StringBuilder(text.Length);
            foreach (Rune rune in text.ToString().EnumerateRunes())
            {
                repaired.Append(rune.ToString());
            }

            return repaired.ToString();
        }

        private void Enter()
        {
            if (++_nesting > SourceLimits.NestingMax)
            {
                throw new HclRefusedException("exceeded max depth");
            }

            _at++;
            SkipBlanks();
        }

        private void Leave()
        {
            _nesting--;
            _at++;
        }

        private void SkipBlanks()
        {
            for (; _at < _source.Length && _source[_at] is (byte)' ' or (byte)'\t' or (byte)'\r' or (byte)'\n'; _at++)
            {
                if (_source[_at] == '\n')
                {
                    _line++;
                    _columnAt = _at + 1;
                    _column = 1;
                }
            }
        }

        private byte Peek()
        {
            return _at < _source.Length ? _source[_at] : throw Refused("unexpected end of JSON input");
        }

        private SourcePosition Here()
        {
            for (; _columnAt < _at; _columnAt++)
            {
                // Bytes that continue a character do not count.
                _column += (_source[_columnAt] & 0xc0) == 0x80 ? 0 : 1;
            }

            return new SourcePosition(_line, _column);
        }

        private HclRefusedException Invalid(string context)
        {
            // Go names the byte, as if it were a character of its own.
            var character = new Rune((char)Peek());
            string quoted = character.Value switch
            {
                '\'' => @"'\''",
                '"' => @"'""'",
                _ => $"'{GoText.Quote(character.ToString())[1..^1]}'",
            };
            return Refused($"invalid character {quoted} {context}");
        }

        /// <summary>Go's decoder does not tell the place, HCL's does.</summary>
        private HclRefusedException Refused(string message)
        {
            return _asHcl ? new HclRefusedException(Here(), message) : new HclRefusedException(message) { Position = Here() };
        }
    }
}
