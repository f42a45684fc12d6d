namespace K8sConsul.Agent.Tests.Http.Reads;

/// <summary>One way in which a read can be large.</summary>
/// <param name="UrlOf">Makes the URL for a number of items. An item takes 10 to 40 characters.</param>
internal sealed record ReadShape(string Name, Func<int, string> UrlOf);

/// <summary>Generates the large forms of a read.</summary>
internal static class ReadShapes
{
    private const int ItemLength = 10;

    /// <summary>Each kind of row has one of these fields.</summary>
    private static readonly string[] _selectors = ["Node", "Node.Node", "Name", "Service", "SourceName"];

    /// <summary>A long argument, a long value, and the parameters that may be repeated.</summary>
    /// <param name="first">Parameters that all the URLs begin with, each followed by <c>&amp;</c>.</param>
    public static IEnumerable<ReadShape> Usual(ReadTarget target, string first = "")
    {
        if (target.HasArgument)
        {
            yield return new($"{target} with a long argument", count => WithArgument(Repeat("a", count * ItemLength)));
            yield return new($"{target} with many segments", count => WithArgument(Repeat("a/", count * ItemLength / 2) + "a"));
        }

        yield return Long(target, "tag", first);
        yield return Repeated(target, "tag", first);
        yield return Repeated(target, "node-meta", first);

        // Few routes use the other ones, so one read has them all.
        string[] others = [.. ReadParameters.Repeatable.Except(["tag", "node-meta"])];
        yield return new($"{target} with many other parameters", count =>
            target.With(first + string.Join('&', Enumerable.Range(0, count).Select(i => $"{others[i % others.Length]}=t{i}"))));

        string WithArgument(string argument) => (target with { Argument = argument }).With(first.TrimEnd('&'));
    }

    public static IEnumerable<ReadShape> OfEachParameter(ReadTarget target) =>
        ReadParameters.Of(target).SelectMany(name => new[] { Long(target, name, string.Empty), Repeated(target, name, string.Empty) });

    /// <summary>Filters with a term for each ten items. No term holds, so all are evaluated.</summary>
    public static IEnumerable<ReadShape> Filters(ReadTarget target, string comparison, string first = "") => _selectors.Select(selector =>
        new ReadShape($"{target} with many terms {selector} {comparison}", count =>
        {
            IEnumerable<string> terms = Enumerable.Range(0, count / 10).Select(i => $"{selector}+{comparison}+x{i}");
            return target.With($"{first}filter={string.Join("+or+", terms)}");
        }));

    private static ReadShape Long(ReadTarget target, string name, string first) =>
        new($"{target} with a long {name}", count => target.With($"{first}{name}={Repeat("a", count * ItemLength)}"));

    /// <summary>The values are the tags of an instance in <see cref="ReadData"/>.</summary>
    private static ReadShape Repeated(ReadTarget target, string name, string first) => new(
        $"{target} with many {name}",
        count => target.With(first + string.Join('&', Enumerable.Range(0, count).Select(i => $"{name}=t{i}"))));

    private static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));
}
