using K8sConsul.State.Records;

namespace K8sConsul.Api.Filtering;

/// <summary>
/// The filter <c>?tag</c>. It can be repeated, and a service must have all the tags, ignoring case. An empty tag matches only an empty tag.
/// </summary>
public static class Tags
{
    /// <summary>Up to this many tags are searched in a service's list. For more, a set is cheaper.</summary>
    private const int SearchedCountMax = 8;

    /// <summary>Removes repeated tags, which <see cref="All"/> would check again for each instance.</summary>
    public static string[] Distinct(string[] tags) => tags.Length < 2 ? tags : [.. tags.Distinct(StringComparer.OrdinalIgnoreCase)];

    /// <param name="wanted">Without repetitions, so that the time depends only on the number of the service's tags.</param>
    public static bool All(ServiceRecord service, ReadOnlySpan<string> wanted)
    {
        HashSet<string>? own = wanted.Length > SearchedCountMax ? SetOf(service) : null;
        foreach (string tag in wanted)
        {
            if (!(own?.Contains(tag) ?? service.HasTag(tag)))
            {
                return false;
            }
        }

        return true;
    }

    private static HashSet<string> SetOf(ServiceRecord service) => new(service.Tags, StringComparer.OrdinalIgnoreCase);
}
