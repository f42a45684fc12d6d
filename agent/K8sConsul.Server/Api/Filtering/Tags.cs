using K8sConsul.State.Records;

namespace K8sConsul.Api.Filtering;

/// <summary>
/// The filter <c>?tag</c>. It can be repeated, and a service must have all the tags, ignoring case. An empty tag matches only an empty tag.
/// </summary>
public static class Tags
{
    public static bool All(ServiceRecord service, ReadOnlySpan<string> wanted)
    {
        foreach (string tag in wanted)
        {
            if (!service.HasTag(tag))
            {
                return false;
            }
        }

        return true;
    }
}
