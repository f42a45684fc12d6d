using System.Runtime.CompilerServices;

namespace K8sConsul.Testing;

/// <summary>Checks that a generator has reached the cases which its test is about, so that the test cannot pass for lack of them.</summary>
/// <remarks>Only the fixed seeds must reach them. A fresh seed may miss them by chance, and that is no fault.</remarks>
public static class SeedCoverage
{
    public static void Require(bool isReached, string shortfall) => Assert.True(isReached || FreshSeed.Requested is not null, shortfall);

    public static void AtLeast(long count, long minimum, [CallerArgumentExpression(nameof(count))] string name = "") =>
        Require(count >= minimum, $"{name} is only {count}, and should be at least {minimum}");
}
