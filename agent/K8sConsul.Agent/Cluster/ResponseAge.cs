using System.Globalization;
using K8sConsul.Api;

namespace K8sConsul.Agent.Cluster;

/// <summary>Reads the age of a response's data from its headers, which is all that a forwarded or cached response has.</summary>
internal static class ResponseAge
{
    /// <summary>The <c>Age</c> of a cached response includes the age of the server's state, but has only whole seconds.</summary>
    public static TimeSpan Of(ApiResponse response) =>
        TimeSpan.FromMilliseconds(Math.Max(Number(response, "X-Consul-Lastcontact"), 1000 * Number(response, "Age")));

    private static long Number(ApiResponse response, string header)
    {
        foreach ((string name, string value) in response.Headers)
        {
            if (string.Equals(name, header, StringComparison.OrdinalIgnoreCase))
            {
                // The bound keeps a wrong number within the range of a TimeSpan.
                return ulong.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out ulong number)
                    ? (long)Math.Min(number, 100 * (ulong)uint.MaxValue)
                    : 0;
            }
        }

        return 0;
    }
}
