using System.Globalization;
using System.Text.RegularExpressions;

namespace K8sConsul.Testing;

/// <summary>
/// Rewrites terminal output to the form of Consul 1.8.7, from which transcripts are recorded. Other tests assert what is removed here.
/// </summary>
public static class LaterOutput
{
    private const string VersionRecord = @"^\S+\s+\d+\s+IN\s+TXT\s+""consul-version=1\.22\.0""\n";

    private static readonly (Regex Pattern, string Replacement)[] Rules =
    [
        // Node metadata in JSON, tables and DNS.
        (Pattern(@",\s*""consul-version"": ?""1\.22\.0""|, consul-version=1\.22\.0|^""consul-version=1\.22\.0""\n|" + VersionRecord), ""),
        (Pattern(@"^X-Consul-(Default-Acl-Policy|Query-Backend): .*\n"), ""),

        // Fields of checks, and the last field of an agent's services.
        (Pattern(@"(\s*""Interval"": ?""[^""]*"",\s*""Timeout"": ?""[^""]*"",)?\s*""ExposedPort"": ?0,"), ""),
        (Pattern(@"(?<=""(EnableTagOverride|ContentHash)"": ?[\w""]+),\s*""Datacenter"": ?""\w+""(?=\s*})"), ""),

        // The gossip tag of the release, in JSON and in the detailed list of members, also with one tag on each line.
        (Pattern(@"\s*""release"": ?""[\d.]+"",|(?<=,)release=[\d.]+,|^release=[\d.]+\n"), ""),

        // The gossip tags of a server's cluster, in the same forms.
        (Pattern(@"\s*""(ft_product|cluster)"": ?""[\w.]+"",|(?<=,)(ft_product|cluster)=[\w.]+,|^(ft_product|cluster)=[\w.]+\n"), ""),

        // The version is one character wider in the table of members.
        (Pattern("Build   Protocol"), "Build  Protocol"),
        (Pattern(@"\b(v?)1\.22\.0\b"), "${1}1.8.7"),
        (Pattern(@"^(K8sConsul [\d.]+|Revision [0-9a-f]+| +""K8sConsulVersion"": .*)\n"), ""),
        (Pattern(@"(?<=""Revision"": ?""|\trevision = )[0-9a-f]+"), ""),

        // The next step after an error, and the reason why a read of keys failed. A transcript marks the error stream with "!".
        (Pattern(@"^(! )?Hint: .*\n"), ""),
        (Pattern(@"(?<=Error querying Consul agent: Unexpected response code: \d{3}) \(.*\)$"), ""),

        // What a successful write left undone.
        (Pattern(@"^X-Consul-Warning: .*\n"), ""),
        (Pattern(@"^(! )?Warning: .*(so nothing was|is ignored|not read as an option|keys below|listed as alive|not applied until).*\n"), ""),

        // Flags in the agent's usage and help. The last one has a new description.
        (Pattern(@"^  -(auto-reload-config|grpc-tls-port|read-replica|non-voting-server)\b.*\n( {4}.*\n)+\n?"), ""),

        // The agent's last flag, which has its blank line before it.
        (Pattern(@"^\n?  -validate\n( {4}.*\n)+"), ""),

        // The last columns of `operator raft list-peers`, and their field in the API.
        (Pattern(@"(?<=""Voter"": ?\w+),\s*""LastIndex"": ?\d+"), ""),
        (Pattern(@"(?<=RaftProtocol) +Commit Index +Trails Leader By$|(?<=(true|false) +3) +\d+ +(-|unknown|\d+ commits?)$"), ""),
    ];

    public static string Remove(string text)
    {
        // The header of dig counts the records of each section.
        foreach (Match section in Pattern(@"^;; (\w+) SECTION:\n(.+\n)+").Matches(text))
        {
            int removed = Pattern(VersionRecord).Count(section.Value);
            text = Pattern($@"(?<={section.Groups[1].Value}: )\d+").Replace(
                text, count => (int.Parse(count.Value, CultureInfo.InvariantCulture) - removed).ToString(CultureInfo.InvariantCulture));
        }

        return Rules.Aggregate(text, static (rest, rule) => rule.Pattern.Replace(rest, rule.Replacement));
    }

    private static Regex Pattern(string text) => new(text, RegexOptions.Multiline, Eventually.Timeout);
}
