using System.Globalization;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Agent.Diagnostics.Observing;

/// <summary>Reads fields that an agent of another release may omit.</summary>
internal static class JsonFields
{
    public static long AsNumber(this GoJsonValue value) =>
        long.TryParse(value.Text, CultureInfo.InvariantCulture, out long number) ? number : 0;

    public static List<T> AsList<T>(this GoJsonValue value, Func<GoJsonValue, T> read) => [.. value.Items.Select(read)];

    public static DateTimeOffset? TimeOf(string? text) =>
        DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time) ? time : null;
}
