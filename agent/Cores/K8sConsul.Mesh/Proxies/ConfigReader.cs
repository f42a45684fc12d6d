using System.Collections.ObjectModel;
using System.Globalization;
using K8sConsul.Go;

namespace K8sConsul.Mesh;

/// <summary>Reads a free-form <c>Config</c>, and warns of invalid values and of keys that nobody read.</summary>
internal sealed class ConfigReader(string owner, IReadOnlyDictionary<string, object?> values, ICollection<string> warnings)
{
    private readonly HashSet<string> _read = new(StringComparer.Ordinal);
    private readonly List<ConfigReader> _sections = [];

    private bool IsEmpty => values.Count == 0;

    public string? Text(string key) => Convert.ToString(Find(key), CultureInfo.InvariantCulture) is { Length: > 0 } text ? text : null;

    /// <summary>A single text counts as a list of one, as in Consul.</summary>
    public string[]? Texts(string key)
    {
        object? value = Find(key);
        IReadOnlyList<object?> items = value as IReadOnlyList<object?> ?? [value];
        if (value is not null && items.Any(static item => item is not string))
        {
            warnings.Add($"{owner}: {key} is not a list of strings and has no effect");
            return null;
        }

        return value is null ? null : [.. items.OfType<string>()];
    }

    public bool? Flag(string key) => Text(key) is not { } text ? null : bool.TryParse(text, out bool flag) ? flag : Invalid<bool>(key);

    public int? Number(string key) =>
        Text(key) is not { } text ? null
        : TryNumber(text, out double number) ? (int)Math.Min(number, int.MaxValue)
        : Invalid<int>(key);

    /// <summary>Zero means that the key is not set.</summary>
    public int? Positive(string key) => Number(key) is > 0 and int number ? number : null;

    public TimeSpan? Milliseconds(string key) => Positive(key) is { } number ? TimeSpan.FromMilliseconds(number) : null;

    /// <summary>Nanoseconds, or a text such as <c>10s</c>.</summary>
    public TimeSpan? Duration(string key) =>
        Text(key) is not { } text ? null
        : TryNumber(text, out double nanoseconds) ? TimeSpan.FromTicks((long)(nanoseconds / TimeSpan.NanosecondsPerTick))
        : GoDuration.TryParse(text, out TimeSpan duration, out _) ? duration
        : Invalid<TimeSpan>(key);

    public ConfigReader Section(string key)
    {
        // HCL turns a block into a list of one object.
        object? value = Find(key);
        var members = (value is IReadOnlyList<object?> and [var only] ? only : value) as IReadOnlyDictionary<string, object?>;
        if (value is not null && members is null)
        {
            warnings.Add($"{owner}: {key} is not an object and has no effect");
        }

        _sections.Add(new ConfigReader($"{owner}: {key}", members ?? ReadOnlyDictionary<string, object?>.Empty, warnings));
        return _sections[^1];
    }

    /// <summary>For an object whose keys are names that users choose: each value that is an object, unless it is empty.</summary>
    public (string Key, ConfigReader Section)[] Sections() =>
        [.. values.Keys.Select(key => (Key: key, Section: Section(key))).Where(static named => !named.Section.IsEmpty)];

    public void WarnOfUnread()
    {
        _sections.ForEach(static section => section.WarnOfUnread());
        foreach (string key in values.Keys.Where(key => !_read.Contains(Fold(key))))
        {
            warnings.Add($"{owner}: {key} is not supported and has no effect");
        }
    }

    private static bool TryNumber(string text, out double number) =>
        double.TryParse(text, CultureInfo.InvariantCulture, out number) && number >= 0;

    /// <summary>Consul accepts both <c>max_failures</c> and <c>MaxFailures</c>.</summary>
    private static string Fold(string key) => key.Replace("_", string.Empty, StringComparison.Ordinal).ToLowerInvariant();

    private object? Find(string key)
    {
        string folded = Fold(key);
        _read.Add(folded);
        return values.GetValueOrDefault(key) ?? values.FirstOrDefault(pair => Fold(pair.Key) == folded).Value;
    }

    private T? Invalid<T>(string key)
        where T : struct
    {
        warnings.Add($"{owner}: {key} has an invalid value and has no effect");
        return null;
    }
}
