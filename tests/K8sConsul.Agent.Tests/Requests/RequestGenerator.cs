using System.Collections.Concurrent;
using K8sConsul.Gossip;

namespace K8sConsul.Agent.Tests.Requests;

/// <summary>An example with changes, which is sent once or several times.</summary>
internal sealed record RequestCase(DeclaredExample Declared, IReadOnlyList<Variation> Variations, int Repetitions = 1)
{
    public override string ToString() => $"{Declared} [{string.Join("; ", Variations)}], sent {Repetitions} times";
}

/// <summary>Derives cases from the examples that routes declare. It knows no route, and checks nothing.</summary>
internal static class RequestGenerator
{
    private const int VariationsMax = 4;
    private const int RepetitionsOfGrowth = 20;

    /// <summary>Two lists of this length pass a bound on each list, and their union exceeds the bound of a stored list.</summary>
    private const int HalfOfList = 33_000;

    private static readonly ConcurrentDictionary<DeclaredExample, IReadOnlyList<RequestField>> _fields = new();

    /// <summary>Each depth in each free-form field. A fault may show at only one of them, which chance would seldom find.</summary>
    public static IEnumerable<RequestCase> AtEachDepth(DeclaredExample declared) =>
        from field in FieldsOf(declared)
        where field.Kind == FieldKind.Nested
        from depth in BoundaryValues.Depths
        select new RequestCase(declared, [Variation.Nesting(field, depth)]);

    /// <summary>Each extreme value in each field.</summary>
    public static IEnumerable<RequestCase> WithEachExtreme(DeclaredExample declared) =>
        FieldsOf(declared).SelectMany(BoundaryValues.ExtremesOf).Select(variation => new RequestCase(declared, [variation]));

    /// <summary>Each pair of the example's lists of strings.</summary>
    public static IEnumerable<RequestCase> WithTwoLongLists(DeclaredExample declared)
    {
        Variation[] halves =
        [
            .. from field in FieldsOf(declared)
               where field is { Kind: FieldKind.List, HoldsTexts: true, IsInExample: true }
               select Variation.ListOf(field, HalfOfList),
        ];
        return halves.SelectMany((first, index) => halves.Skip(index + 1).Select(second => new RequestCase(declared, [first, second])));
    }

    /// <summary>Each list of objects in the example, with this many elements.</summary>
    public static IEnumerable<RequestCase> WithListsOf(DeclaredExample declared, int count) =>
        from field in FieldsOf(declared)
        where field is { Kind: FieldKind.List, HoldsTexts: false, IsInExample: true }
        select new RequestCase(declared, [Variation.ListOf(field, count)]);

    /// <summary>The case of a seed. It does not depend on the cases of other seeds, so it can be repeated alone.</summary>
    public static RequestCase FromSeed(IReadOnlyList<DeclaredExample> examples, long seed)
    {
        var random = new SeededRandom((ulong)seed);

        // Of two examples, the one with more fields is taken, because it has more to find.
        DeclaredExample declared = new[] { examples[random.Next(examples.Count)], examples[random.Next(examples.Count)] }
            .MaxBy(example => FieldsOf(example).Count)!;
        var values = new BoundaryValues(random);
        int count = random.Next(2) == 0 ? 1 : 1 + random.Next(VariationsMax);
        List<Variation> variations = [];
        while (variations.Count < Math.Min(count, FieldsOf(declared).Count))
        {
            variations.Add(values.For(PickField(FieldsOf(declared), random)));
        }

        return new RequestCase(declared, variations, random.Next(20) == 0 ? RepetitionsOfGrowth : 1);
    }

    private static IReadOnlyList<RequestField> FieldsOf(DeclaredExample declared) => _fields.GetOrAdd(declared, RequestFields.Of);

    private static RequestField PickField(IReadOnlyList<RequestField> fields, SeededRandom random)
    {
        RequestField[] ofExample = [.. fields.Where(field => field.IsInExample)];
        IReadOnlyList<RequestField> choices = ofExample.Length > 0 && random.Next(3) == 0 ? ofExample : fields;
        return choices[random.Next(choices.Count)];
    }
}
