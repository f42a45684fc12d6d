using K8sConsul.Contracts.GoJson;
using Member = System.Collections.Generic.KeyValuePair<string, K8sConsul.Contracts.GoJson.GoJsonValue>;

namespace K8sConsul.Server.Certificates;

/// <summary>
/// Lets the CA's settings read back under the names by which they were written, so that a tool which compares the two sees no change.
/// </summary>
/// <remarks>
/// A setting is stored under the API's name, because Consul ignores snake case in a snapshot. Another spelling is stored beside it,
/// with the same value. Earlier releases read either.
/// </remarks>
internal static class CaSpellings
{
    /// <param name="settings">Each once, under the API's name.</param>
    /// <param name="writtenNames">In the order of the request. Of several for one setting, the last counts.</param>
    public static List<Member> Remember(IEnumerable<Member> settings, IEnumerable<string> writtenNames)
    {
        var spellings = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string name in writtenNames)
        {
            spellings[CaSettings.CanonicalName(name) ?? name] = name;
        }

        var stored = new SortedDictionary<string, GoJsonValue>(StringComparer.Ordinal);
        foreach ((string name, GoJsonValue value) in settings)
        {
            stored[name] = value;
            stored[spellings[name]] = value;
        }

        return [.. stored];
    }

    /// <summary>Omits the API's name of each setting that is also stored in another spelling.</summary>
    public static IEnumerable<Member> AsWritten(IReadOnlyList<Member> stored) =>
        stored.Where(member => !stored.Any(other => other.Key != member.Key && CaSettings.CanonicalName(other.Key) == member.Key));
}
