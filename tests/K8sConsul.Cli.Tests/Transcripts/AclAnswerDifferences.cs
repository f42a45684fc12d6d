using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace K8sConsul.Cli.Tests.Transcripts;

/// <summary>
/// Compares what HashiCorp's program prints of two agents: without what no two agents have in common, and without what ours answers otherwise on
/// purpose.
/// </summary>
internal static partial class AclAnswerDifferences
{
    private const string Policies =
        """
        global-management:
           ID:           00000000-0000-0000-0000-000000000001
           Description:  Builtin Policy that grants unlimited access
           Datacenters:  
        p1:
           ID:           20000001-0000-0000-0000-000000000000
           Description:  a <b> & "c"
           Datacenters:  dc1, dc2
        p2:
           ID:           20000002-0000-0000-0000-000000000000
           Description:  
           Datacenters:  
        p3:
           ID:           20000003-0000-0000-0000-000000000000
           Description:  
           Datacenters:  

        """;

    private static readonly Accepted[] _accepted =
    [
        new(
            "acl policy list -namespace=zz",
            "A namespace is refused where data would be in it; the calls about ACLs have always ignored it here.",
            "Failed to retrieve the policy list: Unexpected response code: 400 (Bad request: Invalid query parameter: \"ns\" - Namespaces are a Consul Enterprise feature)\n",
            Policies),
        new(
            "acl token create -policy-name=p1 -accessor=zz",
            "Ours says which field is wrong.",
            "Failed to create new token: Unexpected response code: 500 (Failed acl token lookup by accessor: failed acl token lookup: index error: UUID must be 36 characters)\n",
            "Failed to create new token: Unexpected response code: 500 (Invalid Token: AccessorID is not a valid UUID)\n"),
        new(
            "acl auth-method create -name=jm -type=zz",
            "Only Consul Enterprise has the type oidc.",
            "Failed to create new auth method: Unexpected response code: 500 (Invalid Auth Method: Type should be one of: [jwt kubernetes])\n",
            "Failed to create new auth method: Unexpected response code: 500 (Invalid Auth Method: Type should be one of: [jwt kubernetes oidc])\n"),
        new(
            "acl auth-method update -name=jm2 -config={\"JWKSURL\":1}",
            "A number is no address. Ours asks for the keys when somebody logs in, so that a provider may come later than its auth method.",
            "Error updating auth method \"jm2\": Unexpected response code: 500 (Invalid Auth Method: error checking JWKSURL: fetching keys oidc: get keys failed Get \"1\": unsupported protocol scheme \"\")\n",
            "Error updating auth method \"jm2\": Unexpected response code: 500 (Invalid Auth Method: error decoding config: json: cannot unmarshal number into Go struct field Config.JWKSURL of type string)\n"),
    ];

    private static readonly JsonSerializerOptions _layout = new() { WriteIndented = true };

    /// <returns>Also what is accepted and no longer so.</returns>
    public static List<string> Between(List<Transcript> real, List<Transcript> ours)
    {
        Assert.Equal(real.Select(run => run.ToString()), ours.Select(run => run.ToString()));
        List<string> differences = [];
        List<Accepted> left = [.. _accepted];
        foreach ((Transcript first, Transcript second) in real.Zip(ours))
        {
            RunResult expected = View(first);
            RunResult given = View(second);
            if (left.RemoveAll(accepted => accepted.Covers(first, expected, given)) == 0)
            {
                differences.AddRange(Differences.Between($"{first}", expected, given));
            }
        }

        return [.. differences, .. left.Select(accepted => $"accepted, but not what was answered: consul {accepted.Command}")];
    }

    private static RunResult View(Transcript run)
    {
        string output = Comparable(run.Output);
        output = output.Length > 0 && run.Arguments.Contains("list") ? Sorted(output) : output;
        output = ServiceIdentities().Replace(output, static list => SortedLines(list.Value));
        return new RunResult(output, Comparable(run.Error), run.ExitCode);
    }

    /// <summary>Without Raft's indexes, the time of day, hashes, IDs without a name, and the permission that a refusal names.</summary>
    private static string Comparable(string text)
    {
        text = LaterBuiltinRules().Replace(text, string.Empty);
        text = text.Replace("404 (Requested policy does not exist: ", "403 (", StringComparison.Ordinal);
        text = Index().Replace(text, "${head}0");
        text = Time().Replace(text, "{time}");
        text = Hash().Replace(text, "{hash}");
        text = UnnamedId().Replace(text, "{id}");
        return Missing().Replace(text, "Permission denied");
    }

    private static string SortedLines(string text) =>
        string.Join('\n', text.Split('\n').Select(static line => line.TrimEnd(',')).Order(StringComparer.Ordinal));

    /// <summary>Consul sorts them, and we keep the order of the write, which Terraform compares.</summary>
    [GeneratedRegex(
        """(?<=Service Identities:\n)(   .*\n)+|(?<=\n(?<indent> +)"ServiceIdentities": \[\n)(\k<indent> .*\n)+""",
        RegexOptions.ExplicitCapture,
        60_000)]
    private static partial Regex ServiceIdentities();

    /// <summary>Agents list records by IDs that they have made up.</summary>
    private static string Sorted(string list)
    {
        if (list.StartsWith('['))
        {
            IEnumerable<JsonNode?> items = JsonNode.Parse(list)!.AsArray().OrderBy(item => item!.ToJsonString(), StringComparer.Ordinal);
            return new JsonArray([.. items.Select(item => item!.DeepClone())]).ToJsonString(_layout);
        }

        // Tokens begin with their ID, everything else with a line for the name.
        bool isNamed = !list.StartsWith("AccessorID:", StringComparison.Ordinal);
        List<string> records = [];
        foreach (string line in list.TrimEnd('\n').Split('\n'))
        {
            if (records.Count == 0 || (isNamed ? line.Length > 0 && !char.IsWhiteSpace(line[0]) : line.StartsWith("AccessorID:", StringComparison.Ordinal)))
            {
                records.Add(string.Empty);
            }

            records[^1] += line + "\n";
        }

        return string.Concat(records.Select(record => record.TrimEnd('\n') + "\n").Order(StringComparer.Ordinal));
    }

    [GeneratedRegex("(?<head>(Create|Modify) ?Index\"?: +|reset index: )\\d+", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Index();

    /// <summary>What releases after 1.8.7 add: the read-only policy in lists, and two rules of global-management.</summary>
    [GeneratedRegex(
        """builtin/global-read-only:\n( .*\n)+|,\s*\{[^{}]*"builtin/global-read-only"(\{key\}|[^{}])*\}|mesh = "write"\npeering = "write"\n""",
        RegexOptions.ExplicitCapture,
        1000)]
    private static partial Regex LaterBuiltinRules();

    /// <summary>Not the year 1, which stands for no time.</summary>
    [GeneratedRegex(@"[1-9]\d{3}-\d\d-\d\d[ T]\d\d:\d\d:\d\d(\.\d+)?(Z| \+0000 UTC)", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Time();

    [GeneratedRegex(@"\b[0-9a-f]{64}\b", RegexOptions.None, 60_000)]
    private static partial Regex Hash();

    /// <summary>The test's names, and Consul's own IDs, have zeros in the middle.</summary>
    [GeneratedRegex("[0-9a-f]{8}-(?!0000-0000-0000-)([0-9a-f]{4}-){3}[0-9a-f]{12}", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex UnnamedId();

    [GeneratedRegex(
        """Permission denied: (anonymous token|token with AccessorID '[^']*') lacks permission '[a-z]+:[a-z]+'( on "[^"]*")?(\. The anonymous token [^.]*\.)?""",
        RegexOptions.ExplicitCapture,
        1000)]
    private static partial Regex Missing();

    /// <param name="Command">Without <c>consul</c>.</param>
    /// <param name="Reason">Why ours answers otherwise.</param>
    /// <param name="Real">All that is printed of the real agent's answer.</param>
    /// <param name="Ours">The same of ours.</param>
    private sealed record Accepted(string Command, string Reason, string Real, string Ours)
    {
        public bool Covers(Transcript run, RunResult real, RunResult ours)
        {
            return run.ToString() == "consul " + Command && real.Output + real.Error == Real && ours.Output + ours.Error == Ours;
        }
    }
}
