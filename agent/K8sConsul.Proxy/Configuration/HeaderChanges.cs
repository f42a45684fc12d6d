using K8sConsul.Mesh;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Telemetry;

namespace K8sConsul.Proxy.Configuration;

/// <summary>Compiled <see cref="HeaderModifiers"/>. Immutable.</summary>
internal sealed class HeaderChanges
{
    /// <summary>For all values with variables together. Otherwise a route could multiply a client's largest header.</summary>
    public const int ExpandedCharactersMax = 32 * 1024;

    private readonly string[] _removed;

    /// <summary>Those that it removes or replaces, and that a request can have in another spelling.</summary>
    private readonly string[] _removedSpellings;

    /// <summary>Those that add come first, and then those that replace.</summary>
    private readonly Line[] _lines;

    /// <param name="hasVariables">True for those of config entries. The values of the Gateway API are literal.</param>
    public HeaderChanges(HeaderModifiers modifiers, bool hasVariables = false)
    {
        _removed = [.. modifiers.Remove];
        _lines = [.. LinesOf(modifiers.Add, replaces: false), .. LinesOf(modifiers.Set, replaces: true)];
        UsesVariables = Array.Exists(_lines, static line => line.Template is not null);
        ReadingHeaders = [.. from line in _lines where RequestReadings.DependOn(line.Name) select (line.Name, line.Text)];
        _removedSpellings = [.. _removed.Concat(modifiers.Set.Keys).Where(HeaderSpellings.HasOthers)];

        IEnumerable<Line> LinesOf(IReadOnlyDictionary<string, string> values, bool replaces) =>
            values.Select(pair => new Line(pair.Key, pair.Value, hasVariables ? HeaderValue.TryParse(pair.Value) : null, replaces));
    }

    public bool UsesVariables { get; }

    /// <summary>The headers that it adds or sets, and that change which host, path or method a server reads.</summary>
    public (string Name, string Text)[] ReadingHeaders { get; }

    public bool ChangesReading => ReadingHeaders.Length > 0;

    /// <summary>Of the headers that it adds or sets.</summary>
    public IEnumerable<string> Names => _lines.Select(static line => line.Name);

    /// <summary>Compiles those that are not null.</summary>
    public static HeaderChanges[] Of(bool hasVariables, params HeaderModifiers?[] all) =>
        [.. all.OfType<HeaderModifiers>().Select(modifiers => new HeaderChanges(modifiers, hasVariables))];

    /// <summary>If a header is set and its variables give no value, it is removed, so that the sender's own value never stays.</summary>
    /// <param name="record">Null unless it <see cref="UsesVariables"/>, which are read before the first change.</param>
    /// <param name="isRequest">A header that is removed or replaced then goes in all its <see cref="HeaderSpellings"/>.</param>
    public void Apply(HeaderList headers, AccessRecord? record, bool isRequest = false)
    {
        string?[]? values = record is null ? null : Expand(record);
        for (int i = 0; isRequest && i < _removedSpellings.Length; i++)
        {
            headers.RemoveOtherSpellings(_removedSpellings[i]);
        }

        foreach (string name in _removed)
        {
            headers.Remove(name);
        }

        for (int i = 0; i < _lines.Length; i++)
        {
            Line line = _lines[i];
            if (line.Replaces)
            {
                headers.Remove(line.Name);
            }

            if ((line.Template is null ? line.Text : values?[i]) is { } value)
            {
                headers.Add(line.Name, value);
            }
        }
    }

    private string?[] Expand(AccessRecord record)
    {
        string?[] values = new string?[_lines.Length];
        int lengthLeft = ExpandedCharactersMax;
        for (int i = 0; i < _lines.Length; i++)
        {
            values[i] = _lines[i].Template?.Expand(record, lengthLeft);
            lengthLeft -= values[i]?.Length ?? 0;
        }

        return values;
    }

    /// <param name="Template">Null if the text is literal.</param>
    private readonly record struct Line(string Name, string Text, HeaderValue? Template, bool Replaces);
}
