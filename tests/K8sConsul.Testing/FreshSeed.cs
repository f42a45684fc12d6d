using System.Globalization;
using System.Runtime.CompilerServices;

namespace K8sConsul.Testing;

/// <summary>
/// The seed that <c>K8SCONSUL_SEED</c> asks for. <c>.ci/search</c> chooses a random one for each run. No check sets the variable, so the
/// tests of all tiers otherwise have fixed seeds.
/// </summary>
/// <param name="Value">At least 0, and below 1,000,000,000. A test that needs several seeds counts up from it.</param>
/// <param name="Replay">Names the seed and the command that repeats the test. It belongs in the message of each failure.</param>
public sealed record FreshSeed(int Value, string Replay)
{
    private const string Variable = "K8SCONSUL_SEED";
    private const int Limit = 1_000_000_000;

    /// <summary>Null if the variable is not set.</summary>
    internal static int? Requested
    {
        get
        {
            if (Environment.GetEnvironmentVariable(Variable) is not { Length: > 0 } text)
            {
                return null;
            }

            bool isNumber = int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int value);
            Assert.True(isNumber && value < Limit, $"{Variable} is \"{text}\", but must be a whole number from 0 to {Limit - 1}.");
            return value;
        }
    }

    /// <summary>Reads the seed of a long test of tier Full, and writes it to the test's output.</summary>
    /// <param name="fallback">The seed if the variable is not set.</param>
    /// <param name="test">The name of the test method.</param>
    public static FreshSeed Take(int fallback, [CallerMemberName] string test = "")
    {
        int value = Requested ?? fallback;
        string replay = $"Seed {value}. To repeat the test: {Variable}={value} dotnet test K8sConsul.sln --filter {test}";
        TestContext.Current.TestOutputHelper?.WriteLine(replay);
        return new FreshSeed(value, replay);
    }

    /// <summary>The seed of the search, or else the fixed one. The test must have <see cref="SearchedAttribute"/>.</summary>
    public static int Or(int fixedSeed)
    {
        bool isSearched = TestContext.Current.Test?.Traits.ContainsKey(SearchedAttribute.Trait) ?? false;
        Assert.True(isSearched, "The search runs this test only if it has [Searched].");
        return Requested ?? fixedSeed;
    }

    /// <summary>Consecutive seeds that begin at <see cref="Or"/>.</summary>
    public static IEnumerable<int> RangeOr(int fixedFirst, int count) => Enumerable.Range(Or(fixedFirst), count);
}
