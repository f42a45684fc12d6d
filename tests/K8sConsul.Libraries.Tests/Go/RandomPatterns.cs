using K8sConsul.State.Tests.Support;

namespace K8sConsul.Go.Tests;

/// <summary>Generates valid patterns, and texts over the same few characters.</summary>
/// <param name="repeatsEmpty">Whether an item that can be empty is repeated. Engines differ in the match that they then prefer.</param>
internal sealed class RandomPatterns(ulong seed, bool repeatsEmpty)
{
    private static readonly string[] _characters = ["a", "a", "b", "b", "c", "A", "k", "\u212a", "1", " ", "\n", "é", "😀"];

    private static readonly string[] _reading =
        ["a", "b", "c", "A", "k", "é", "😀", ".", "[ab]", "[^a]", @"\d", @"\W", @"\s", @"\n", "[[:upper:]]", "[b😀-😎]", @"\pZ"];

    private static readonly string[] _empty = ["^", "$", @"\b", @"\A", @"\z", "(?:)"];
    private static readonly string[] _openings = ["(", "(", "(?:", "(?i:", "(?m:", "(?s:", "(?U:"];
    private static readonly string[] _optional = ["*", "?", "*?", "??", "{0,2}", "{0}", "{0,3}?"];
    private static readonly string[] _required = ["+", "+?", "{1}", "{2}", "{1,3}?", "{2,}", "{2,3}", "{3,}?"];

    private readonly SeededRandom _random = new(seed);

    public string NextPattern() => Alternatives(depth: 2).Text;

    public string NextText() => string.Concat(Enumerable.Range(0, _random.Next(10)).Select(_ => _random.PickFrom(_characters)));

    private (string Text, bool IsNullable) Alternatives(int depth)
    {
        List<(string Text, bool IsNullable)> items = [.. Enumerable.Range(0, 1 + _random.Next(3)).Select(_ => Item(depth))];
        string text = string.Concat(items.Select(static item => item.Text));
        bool isNullable = items.TrueForAll(static item => item.IsNullable);
        if (_random.Chance(70))
        {
            return (text, isNullable);
        }

        (string rest, bool isRestNullable) = Alternatives(depth);
        return ($"{text}|{rest}", isNullable || isRestNullable);
    }

    private (string Text, bool IsNullable) Item(int depth)
    {
        bool isNullable = _random.Chance(12);
        string text = _random.PickFrom(isNullable ? _empty : _reading);
        if (depth > 0 && _random.Chance(40))
        {
            (text, isNullable) = Alternatives(depth - 1);
            text = $"{_random.PickFrom(_openings)}{text})";
        }

        if (_random.Chance(55) || (isNullable && !repeatsEmpty))
        {
            return (text, isNullable);
        }

        return _random.Chance(50) ? (text + _random.PickFrom(_optional), true) : (text + _random.PickFrom(_required), isNullable);
    }
}
