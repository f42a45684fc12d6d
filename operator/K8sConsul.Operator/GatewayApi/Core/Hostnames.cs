namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>Host names as the Gateway API has them. The empty name stands for all, and "*." for one or more labels.</summary>
internal static class Hostnames
{
    /// <returns>The more specific name, or null if no host has both.</returns>
    public static string? Intersect(string one, string other)
    {
        if (Covers(one, other))
        {
            return other;
        }

        return Covers(other, one) ? one : null;
    }

    private static bool Covers(string general, string specific) =>
        general.Length == 0 || general == specific
        || (general.StartsWith("*.", StringComparison.Ordinal) && specific.EndsWith(general[1..], StringComparison.Ordinal));
}
