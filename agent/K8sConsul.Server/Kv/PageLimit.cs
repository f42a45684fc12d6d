using System.Globalization;
using K8sConsul.Api;
using K8sConsul.Go;

namespace K8sConsul.Server.Kv;

/// <summary>The size of a page, on all routes of the key/value store that have pages.</summary>
internal static class PageLimit
{
    public const int Default = 1000;
    public const int Max = 10_000;

    /// <summary>A page ends early once its names and values have this size.</summary>
    public const int BytesMax = 4 * 1024 * 1024;

    /// <exception cref="ApiRefusedException">400: <c>?limit</c> is not a number within the range.</exception>
    public static int Parse(ApiRequest request)
    {
        string text = request.Query["limit"];
        if (text.Length == 0)
        {
            return Default;
        }

        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int limit) && limit is >= 1 and <= Max
            ? limit
            : throw ApiRefusedException.BadRequest($"Invalid limit {GoText.Quote(text)}: it must be a number from 1 to {Max}");
    }
}
