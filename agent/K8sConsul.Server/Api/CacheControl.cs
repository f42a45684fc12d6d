using System.Globalization;

namespace K8sConsul.Api;

/// <summary>What a request's <c>Cache-Control</c> header asks of the agent's cache.</summary>
/// <param name="MaxAge">The maximum age of a cached response; null for any. Zero (or <c>must-revalidate</c>) demands a fresh one.</param>
/// <param name="StaleIfError">The maximum age of a cached response that is served when fetching a fresh one fails.</param>
public readonly record struct CacheControl(TimeSpan? MaxAge, TimeSpan StaleIfError)
{
    /// <exception cref="ApiRefusedException">A value is not a number. This is an error even on routes without a cache.</exception>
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
