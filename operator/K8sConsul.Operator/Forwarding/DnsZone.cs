namespace K8sConsul.Operator.Forwarding;

/// <summary>Which domains the cluster DNS can forward without harm.</summary>
public static class DnsZone
{
    // RFC 1035, section 2.3.4.
    private const int NameLengthMax = 253;
    private const int LabelLengthMax = 63;

    /// <summary>Lower case, without the final dot. The root zone is empty.</summary>
    public static string Normalize(string name) => (name.EndsWith('.') ? name[..^1] : name).ToLowerInvariant();

    /// <returns>Null, or why the domain must not be forwarded.</returns>
    public static string? Validate(string domain, IEnumerable<string> clusterDomains)
    {
        string zone = Normalize(domain);
        if (zone.Length > NameLengthMax || !zone.Split('.').All(IsLabel))
        {
            return $"\"{domain}\" is not a valid DNS name";
        }

        string? captured = clusterDomains
            .Select(Normalize)
            .SelectMany(cluster => (string[])[$"svc.{cluster}", $"pod.{cluster}"])
            .Prepend("ip6.arpa")
            .Prepend("in-addr.arpa")
            .FirstOrDefault(reserved => IsWithin(reserved, zone) || IsWithin(zone, reserved));
        return captured is null ? null : $"\"{domain}\" would capture the names of Kubernetes in {captured}";
    }

    private static bool IsLabel(string label) =>
        label.Length is > 0 and <= LabelLengthMax && label.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_');

    private static bool IsWithin(string name, string zone) => name == zone || name.EndsWith("." + zone, StringComparison.Ordinal);
}
