using System.Globalization;
using System.Runtime.CompilerServices;

namespace K8sConsul.Testing;

/// <summary>
/// The seed of a test of tier Full. <c>.ci/full</c> chooses a random one for each run, and exports it as <c>K8SCONSUL_SEED</c>. Tests of
/// the first tier have fixed seeds, and do not use this class.
/// </summary>
/// <param name="Value">At least 0, and below 1,000,000,000. A test that needs several seeds counts up from it.</param>
/// <param name="Replay">Names the seed and the command that repeats the test. It belongs in the message of each failure.</param>
public sealed record FreshSeed(int Value, string Replay)
{
    private const string Variable = "K8SCONSUL_SEED";
    private const int Limit = 1_000_000_000;

    /// <summary>Reads the seed, and writes it to the test's output.</summary>
    /// <param name="fallback">The seed if the variable is not set.</param>
    /// <param name="test">The name of the test method.</param>
    public static FreshSeed Take(int fallback, [CallerMemberName] string test = "")
    {
        int value = fallback;
        if (Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } text)
        {
            bool isNumber = int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out value);
            Assert.True(isNumber && value < Limit, $"{Variable} is \"{text}\", but must be a whole number from 0 to {Limit - 1}.");
        }

        string replay = $"Seed {value}. To repeat the test: {Variable}={value} dotnet test K8sConsul.sln --filter {test}";
        TestContext.Current.TestOutputHelper?.WriteLine(replay);
        return new FreshSeed(value, replay);
    }
}
