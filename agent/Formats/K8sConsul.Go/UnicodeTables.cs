using System.Globalization;
using System.Text;

namespace K8sConsul.Go;

/// <summary>Sets of Unicode's general categories, as masks with one bit for each <see cref="UnicodeCategory"/>.</summary>
internal static class UnicodeCategories
{
    // The order is that of the enumeration. Its last value, for unassigned code points, has no name in Go.
    private static readonly string[] _names =
    [
        "Lu", "Ll", "Lt", "Lm", "Lo", "Mn", "Mc", "Me", "Nd", "Nl", "No", "Zs", "Zl", "Zp", "Cc", "Cf", "Cs", "Co",
        "Pc", "Pd", "Ps", "Pe", "Pi", "Pf", "Po", "Sm", "Sc", "Sk", "So",
    ];

    private static readonly Lazy<List<(int Low, int High, int Category)>> _runs = new(FindRuns);

    /// <summary>The mask of a name such as <c>L</c> or <c>Lu</c>. Null for any other, such as that of a script.</summary>
    public static uint? MaskOf(string name)
    {
        if (string.Equals(name, "Any", StringComparison.Ordinal))
        {
            return uint.MaxValue;
        }

        uint mask = 0;
        for (int i = 0; i < _names.Length; i++)
        {
            if (name.Length > 0 && _names[i].StartsWith(name, StringComparison.Ordinal))
            {
                mask |= 1U << i;
            }
        }

        return mask == 0 ? null : mask;
    }

    /// <summary>The code points of the categories. The first call takes some ten milliseconds.</summary>
    public static RuneSet SetOf(uint mask) =>
        RuneSet.OfRanges(_runs.Value.Where(run => ((mask >> run.Category) & 1) != 0).Select(static run => (run.Low, run.High)));

    private static List<(int Low, int High, int Category)> FindRuns()
    {
        List<(int Low, int High, int Category)> runs = [];
        for (int rune = 0; rune <= 0x10ffff; rune++)
        {
            var category = (int)CharUnicodeInfo.GetUnicodeCategory(rune);
            if (runs.Count > 0 && runs[^1].Category == category)
            {
                runs[^1] = (runs[^1].Low, rune, category);
            }
            else
            {
                runs.Add((rune, rune, category));
            }
        }

        return runs;
    }
}

/// <summary>Groups of code points that differ in case only, as Unicode's simple folding has them.</summary>
internal static class CaseFolding
{
    // The long s folds to s; .NET's invariant casing leaves it out.
    private const int LongS = 0x17f;

    private static readonly Lazy<IReadOnlyList<int[]>> s_orbits = new(Build);

    private static readonly Lazy<Dictionary<int, int[]>> _orbitsByKey = new(static () => Orbits.ToDictionary(orbit => KeyOf(orbit[0])));

    public static IReadOnlyList<int[]> Orbits => s_orbits.Value;

    /// <summary>The code points that are equal to this one but for case, with itself. Empty if there is no other.</summary>
    public static int[] OrbitOf(int rune) => _orbitsByKey.Value.GetValueOrDefault(KeyOf(rune), []);

    /// <summary>A value that is the same for exactly the members of one orbit.</summary>
    public static int KeyOf(int rune)
    {
        if (rune < 0x80)
        {
            return rune is >= 'A' and <= 'Z' ? rune + ('a' - 'A') : rune;
        }

        if (rune == LongS)
        {
            return 's';
        }

        return Rune.IsValid(rune) ? Rune.ToLowerInvariant(Rune.ToUpperInvariant(new Rune(rune))).Value : rune;
    }

    private static List<int[]> Build()
    {
        Dictionary<int, List<int>> byKey = [];
        for (int rune = 0; rune <= 0x1ffff; rune++)
        {
            int key = KeyOf(rune);
            if (key != rune)
            {
                byKey.TryAdd(key, [key]);
                byKey[key].Add(rune);
            }
        }

        return [.. byKey.Values.Select(static orbit => orbit.ToArray())];
    }
}
