using System.Text;
using System.Text.RegularExpressions;
using K8sConsul.Agent.Diagnostics;
using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Cli.Output;
using K8sConsul.Server.Overview;

namespace K8sConsul.Cli.Commands.Status;

/// <summary>A diagnosis for people: the verdict, the problems with the worst first, the servers, and one line for each part.</summary>
internal static partial class StatusScreen
{
    private const int Width = 100;

    /// <summary>Causes quote errors and the output of checks, which can be long. The JSON format has them whole.</summary>
    private const int TextLengthMax = 500;

    private const int ReasonLengthMax = 60;

    private const int EffectsMax = 5;

    public static string Of(Diagnosis diagnosis)
    {
        List<string> blocks = [Headline(diagnosis), .. diagnosis.Problems().Select(Describe)];
        if (diagnosis.Observations.Unreachable is not null)
        {
            return string.Join("\n\n", blocks);
        }

        if (diagnosis.Observations.Cluster.Value is { Servers.Count: > 0 } cluster)
        {
            blocks.Add(Servers(cluster, diagnosis.Observations.Members().Value!));
        }

        blocks.Add(Columns.Format([.. diagnosis.Parts.Select(static part => Row(part.Name, part.Status))]));
        if (diagnosis.NotChecked.Length > 0)
        {
            blocks.Add(Wrap("Not checked: ", diagnosis.NotChecked));
        }

        if (diagnosis.Parts.Any(static part => part.Status.Gap?.Kind == GapKind.Denied))
        {
            blocks.Add("To check all parts, set -token or CONSUL_HTTP_TOKEN to a token that may read operator, agent, node\nand acl, "
                + "and that denies neither peering nor mesh.");
        }

        return string.Join("\n\n", blocks);
    }

    /// <summary>The verdict, the labels of problems, the states of parts, and the failures in the table of servers.</summary>
    [GeneratedRegex(
        """
        (?<good> \AWELL | (?<=^[a-z]+\ {2,}) ok(?=\ {2}) )
        | (?<warning> \AUNKNOWN | ^Notice: | (?<=^[a-z]+\ {2,}) (notice|unknown)(?=\ {2}) )
        | (?<bad> \A(DEGRADED|DOWN) | ^Problem: | (?<=\S\ {2,}) (DEGRADED|DOWN|NO\ RESPONSE|FULL|STALLED)(?=\ {2}) )
        """,
        RegexOptions.Multiline | RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture,
        Timeout.Infinite)]
    public static partial Regex Highlights();

    private static string Headline(Diagnosis diagnosis)
    {
        string[] verdictAndRest = diagnosis.Headline.Split(' ', 2);
        return Wrap(verdictAndRest[0] + " ", verdictAndRest[1]);
    }

    private static string Describe(Problem problem)
    {
        List<string> lines = [Wrap(problem.Severity == Severity.Notice ? "Notice:  " : "Problem: ", problem.Symptom)];
        if (problem.Cause.Length > 0)
        {
            lines.Add(Wrap("  Cause: ", problem.Cause));
        }

        lines.Add(Wrap("  Next:  ", problem.NextStep));
        if (problem.Effects.Count > 0)
        {
            lines.Add("  Effects:");
            lines.AddRange(problem.Effects.Take(EffectsMax).Select(static effect => Wrap("    - ", effect.Symptom)));
        }

        if (problem.Effects.Count > EffectsMax)
        {
            lines.Add($"    - and {Phrases.Number(problem.Effects.Count - EffectsMax)} more, which -format=json lists");
        }

        return string.Join('\n', lines);
    }

    private static string Servers(ClusterOverview cluster, List<OverviewMember> members)
    {
        List<string[]> table = [["Server", "Role", "Lag", "Disk free", "Memory", "Release"]];
        foreach (OverviewServer server in cluster.Servers)
        {
            string role = !server.Responds ? "NO RESPONSE" : server.IsVoter ? server.Role : "non-voter";
            string disk = server.Disk switch
            {
                { IsFull: true } => "FULL",
                { IsStalled: true } => "STALLED",
                { TotalBytes: > 0 } usage => Phrases.Size(usage.FreeBytes),
                _ => "-",
            };
            string memory = server.Memory is { } data
                ? $"{Phrases.Percent(data.DataBytes, data.DataBytesMax)} of {Phrases.Size(data.DataBytesMax)}"
                : "-";
            string release = ReleaseText.Of(members.Find(member => member.Name == server.Name)?.Release);
            table.Add([Clean(server.Name), Clean(role), server.Responds ? Phrases.Number(server.Lag) : "-", disk, memory, Clean(release)]);
        }

        return Columns.Format(table);
    }

    private static string[] Row(string name, PartStatus part)
    {
        string state = part.Severity switch
        {
            Severity.Well => "ok",
            Severity.Notice => "notice",
            Severity.Unknown => "unknown",
            Severity.Degraded => "DEGRADED",
            _ => "DOWN",
        };
        string?[] details = [Clean(part.Summary), part.Gap is null ? null : Clean(part.Gap.Reason, ReasonLengthMax)];
        return [name, state, string.Join("; ", details.Where(static text => !string.IsNullOrEmpty(text)))];
    }

    /// <summary>Fills lines, and indents those after the first by the width of the label. A quoted command stays on one line.</summary>
    private static string Wrap(string label, string text)
    {
        var lines = new StringBuilder(label);
        int column = label.Length;
        foreach (string word in Words(Clean(text)))
        {
            if (column > label.Length)
            {
                bool fits = column + 1 + word.Length <= Width;
                lines.Append(fits ? " " : "\n" + new string(' ', label.Length));
                column = fits ? column + 1 : label.Length;
            }

            lines.Append(word);
            column += word.Length;
        }

        return lines.ToString();
    }

    private static IEnumerable<string> Words(string text)
    {
        int start = 0;
        bool isQuoted = false;
        for (int i = 0; i < text.Length; i++)
        {
            isQuoted ^= text[i] == '"';
            if (text[i] == ' ' && !isQuoted)
            {
                yield return text[start..i];
                start = i + 1;
            }
        }

        yield return text[start..];
    }

    /// <summary>Names and the output of checks come from other people, and must not control the terminal.</summary>
    private static string Clean(string text, int lengthMax = TextLengthMax)
    {
        string printable = string.Concat(text.Select(static letter => char.IsControl(letter) ? ' ' : letter));
        string line = string.Join(' ', printable.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        return line.Length > lengthMax ? line[..lengthMax] + "..." : line;
    }
}
