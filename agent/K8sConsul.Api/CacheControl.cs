using System.Globalization;

namespace K8sConsul.Api;

/// <summary>What the header <c>Cache-Control</c> of a request asks of the agent's cache.</summary>
/// <param name="MaxAge">The oldest answer that will do; null for any. Zero, and <c>must-revalidate</c>, want a fresh one.</param>
/// <param name="StaleIfError">How old an answer may be that stands in for one that cannot be had.</param>
public readonly record struct CacheControl(TimeSpan? MaxAge, TimeSpan StaleIfError)
{
    /// <exception cref="ApiRefusedException">A number is none, which is an error even for calls that have no cache.</exception>
    public static CacheControl Parse(ApiRequest request)
    {
        CacheControl control = default;
        string header = request.Headers.GetValueOrDefault("cache-control", string.Empty);
        foreach (string directive in header.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            string[] parts = directive.ToLowerInvariant().Split('=', 2);
            control = parts switch
            {
                ["must-revalidate"] => control with { MaxAge = TimeSpan.Zero },
                ["max-age", var text] when Seconds(text) is var age => control.MaxAge == TimeSpan.Zero ? control : control with { MaxAge = age },
                ["stale-if-error", var text] => control with { StaleIfError = Seconds(text) },
                _ => control,
            };
        }

        return control;
    }

    private static TimeSpan Seconds(string text)
    {
        return long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long seconds)
            ? TimeSpan.FromSeconds(Math.Clamp(seconds, 0, int.MaxValue))
            : throw ApiRefusedException.BadRequest("Invalid Cache-Control header.");
    }
}
