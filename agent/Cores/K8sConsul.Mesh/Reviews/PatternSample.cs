using System.Globalization;
using System.Text;

namespace K8sConsul.Mesh.Reviews;

/// <summary>Writes a text that a regular expression probably matches. It takes any input, and its callers verify the result.</summary>
internal sealed class PatternSample
{
    private const int LengthMax = 512;

    /// <summary>Go refuses a deeper pattern.</summary>
    private const int DepthMax = 1000;

    /// <summary>Stand for "any character", one in each variant.</summary>
    private const string Fillers = "xq7Z_./-";

    private readonly string _pattern;
    private readonly int _variant;
    private int _position;
    private int _depth;

    /// <param name="variant">Zero or more. It selects the alternatives, the characters and the numbers of repeats.</param>
    public PatternSample(string pattern, int variant)
    {
        _pattern = pattern;
        _variant = variant;
        Text = ReadChoice();
    }

    public string Text { get; }

    /// <summary>Whether the pattern has a bar outside of all groups, so that its matches need not share its beginning.</summary>
    public bool HasAlternatives { get; private set; }

    private bool IsAtEnd => _position >= _pattern.Length;

    private string ReadChoice()
    {
        List<string> options = [ReadSequence()];
        while (Skip('|'))
        {
            HasAlternatives |= _depth == 0;
            options.Add(ReadSequence());
        }

        return options[_variant % options.Count];
    }

    private string ReadSequence()
    {
        var text = new StringBuilder();
        while (!IsAtEnd && _pattern[_position] is not ('|' or ')'))
        {
            string atom = ReadAtom();
            int room = (LengthMax - text.Length) / Math.Max(atom.Length, 1);
            text.Insert(text.Length, atom, Math.Min(ReadRepeats(), room));
        }

        return text.ToString();
    }

    private string ReadAtom() => _pattern[_position++] switch
    {
        '^' or '$' => string.Empty,
        '.' => Pick(Fillers),
        '(' when _depth < DepthMax => ReadGroup(),
        '[' => Pick(ReadClass()),
        '\\' => Pick(ReadEscape()),
        var literal => literal.ToString(),
    };

    private string ReadGroup()
    {
        // Flags or a name. Flags that end with the parenthesis have no content.
        if (Skip('?') && SkipPast(":>)").EndsWith(')'))
        {
            return string.Empty;
        }

        _depth++;
        string content = ReadChoice();
        _depth--;
        Skip(')');
        return content;
    }

    /// <returns>Some of the characters that the class matches.</returns>
    private string ReadClass()
    {
        bool isNegated = Skip('^');
        var listed = new StringBuilder();
        while (!IsAtEnd && (listed.Length == 0 || _pattern[_position] != ']'))
        {
            listed.Append(ReadClassItem());
        }

        Skip(']');
        string members = listed.ToString();
        return isNegated ? string.Concat(Fillers.Except(members)) : members;
    }

    private string ReadClassItem()
    {
        char first = _pattern[_position++];
        if (first == '\\')
        {
            return ReadEscape();
        }

        if (first == '[' && Skip(':'))
        {
            return SkipPast("]") switch
            {
                "digit:]" or "xdigit:]" => "7",
                "upper:]" => "Z",
                _ => "x",
            };
        }

        if (_pattern.AsSpan(_position) is not ['-', not ']' and var last, ..])
        {
            return first.ToString();
        }

        _position += 2;
        return string.Concat(Fillers.Where(filler => filler >= first && filler <= last).Append(last).Append(first));
    }

    /// <returns>Some of the characters that the escape matches. Empty for an assertion such as <c>\b</c>.</returns>
    private string ReadEscape() => IsAtEnd ? string.Empty : _pattern[_position++] switch
    {
        'd' => "7419",
        'w' => "xq7Z_",
        'D' or 'S' => "xqZ",
        'W' => "-.",
        's' => " ",
        var other => char.IsAsciiLetter(other) ? string.Empty : other.ToString(),
    };

    private int ReadRepeats()
    {
        int count;
        if (Skip('*'))
        {
            count = _variant == SampleRequests.Variants - 1 ? 0 : 1 + (_variant % 3);
        }
        else if (Skip('+'))
        {
            count = 1 + (_variant % 3);
        }
        else if (Skip('?'))
        {
            count = 1 - (_variant % 2);
        }
        else if (_pattern.AsSpan(_position) is ['{', >= '0' and <= '9', ..])
        {
            string[] bounds = SkipPast("}").Trim('{', '}').Split(',');
            string bound = _variant % 2 == 1 && bounds[^1].Length > 0 ? bounds[^1] : bounds[0];
            count = int.TryParse(bound, NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? number : 1;
        }
        else
        {
            return 1;
        }

        // A repeat can be marked as lazy.
        Skip('?');
        return count;
    }

    private string Pick(string characters) => characters.Length == 0 ? string.Empty : characters[_variant % characters.Length].ToString();

    private bool Skip(char expected)
    {
        if (IsAtEnd || _pattern[_position] != expected)
        {
            return false;
        }

        _position++;
        return true;
    }

    /// <returns>The text up to and with the first of these characters, or else the rest.</returns>
    private string SkipPast(string ends)
    {
        int start = _position;
        int offset = _pattern.AsSpan(start).IndexOfAny(ends);
        _position = offset < 0 ? _pattern.Length : start + offset + 1;
        return _pattern[start.._position];
    }
}
