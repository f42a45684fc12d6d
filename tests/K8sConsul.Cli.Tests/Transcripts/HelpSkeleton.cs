using System.Text;
using System.Text.RegularExpressions;

namespace K8sConsul.Cli.Tests.Transcripts;

/// <summary>
/// Help texts without their prose, which is everybody's own: the usage line, headings, flags with their value words and defaults,
/// the names of sub-commands, and the empty lines between.
/// </summary>
internal static partial class HelpSkeleton
{
    /// <summary>Sub-commands of releases after 1.8.7 and of other programs, which the real program's listings cannot have.</summary>
    private static readonly string[] _later =
    [
        "raise-format", "recover", "replace-entry", "show-entry", "status",
        "decode", "dev", "exported-services", "imported-services", "peering", "state", "template", "templated-policy", "transfer-leader",
        "troubleshoot", "usage", "migrate",
        "health", "query", "session",
        "history", "purge", "retention", "rollback", "sync", "ttl",
    ];

    /// <summary>The label of one whose name an earlier one has as well, below <c>kv</c>.</summary>
    private const string LaterExport = "Make a service visible to peers";

    /// <summary>Their flags.</summary>
    private static readonly string[] _laterFlags =
    [
        "accessor-id", "append-policy-id", "append-policy-name", "append-role-id", "append-role-name", "append-service-identity", "append-node-identity",
        "bind-vars", "templated-policy", "templated-policy-file", "var", "expanded", "append-filename", "kvdepth", "kvdetails", "kvfilter",
        "since", "cluster-id", "common-name", "auto-reload-config", "grpc-tls-port", "read-replica", "oidc-callback-listen-addr",
    ];

    /// <summary>Later flags whose names other commands already had.</summary>
    private static readonly (string Command, string Flag)[] _laterFlagsByCommand =
    [
        ("members", "format"), ("operator raft list-peers", "format"), ("operator autopilot get-config", "format"),
        ("members", "filter"), ("watch", "filter"), ("force-leave", "wan"), ("kv import", "prefix"), ("snapshot inspect", "format"),
        ("catalog", "format"), ("info", "format"), ("keyring", "format"), ("kv get", "format"), ("maint", "format"),
        ("kv put", "ttl"), ("kv put", "message"), ("kv delete", "message"),
    ];

    /// <summary>Texts without a help in them stay as they are.</summary>
    public static string Of(string text, string commandLine = "")
    {
        var skeleton = new StringBuilder();
        bool inHelp = false;
        bool inOptions = false;
        foreach (string line in OwnOptionsFirst().Replace(text, "${http}\n\n${own}").Split('\n'))
        {
            if (!inHelp)
            {
                inHelp = line.StartsWith("Usage:", StringComparison.Ordinal);
                inOptions = line == "Usage:";
                skeleton.Append(line).Append('\n');
            }
            else if (line is "HTTP API Options" or "Command Options" or "Subcommands:" || line.StartsWith("Failed to parse args", StringComparison.Ordinal))
            {
                inOptions = true;
                skeleton.Append(line).Append('\n');
            }
            else if (inOptions)
            {
                AppendOption(skeleton, line);
            }
        }

        // Each line brought a newline, the last one too many.
        return WithoutLater(WithoutLaterFlags(skeleton.ToString(0, skeleton.Length - 1), commandLine));
    }

    private static string WithoutLaterFlags(string skeleton, string commandLine)
    {
        HashSet<string> later =
        [
            .. _laterFlags,
            .. _laterFlagsByCommand.Where(row => commandLine.Contains(row.Command, StringComparison.Ordinal)).Select(row => row.Flag),
        ];
        string kept = FlagRow().Replace(skeleton, row => later.Contains(row.Groups["name"].Value) ? string.Empty : row.Value);
        const string EmptySection = "Command Options\n\n";
        if (kept.EndsWith(EmptySection, StringComparison.Ordinal))
        {
            return kept[..^(EmptySection.Length + 1)];
        }

        // The last flag of a help has no empty line behind it.
        return kept.EndsWith("\n\n", StringComparison.Ordinal) && !skeleton.EndsWith("\n\n", StringComparison.Ordinal) ? kept[..^1] : kept;
    }

    /// <summary>Leaves out later sub-commands, and the labels of all.</summary>
    private static string WithoutLater(string skeleton) => SubcommandRow().Replace(skeleton, row =>
        _later.Contains(row.Groups["name"].Value, StringComparer.Ordinal) || row.Groups["label"].Value == LaterExport
            ? string.Empty
            : $"    {row.Groups["name"].Value}    ~\n");

    private static void AppendOption(StringBuilder skeleton, string line)
    {
        if (line.StartsWith("     ", StringComparison.Ordinal) || line.StartsWith("    \t", StringComparison.Ordinal))
        {
            string shown = line.StartsWith("    \t", StringComparison.Ordinal) ? $"    \t~{Default().Match(line).Value}\n" : "     ~\n";
            if (!skeleton.ToString().EndsWith("     ~\n", StringComparison.Ordinal))
            {
                skeleton.Append(shown);
            }

            return;
        }

        skeleton.Append(line).Append('\n');
    }

    [GeneratedRegex(@"^ {4}(?<name>[a-z-]+) {4,}(?<label>\S.*)\n", RegexOptions.ExplicitCapture | RegexOptions.Multiline, 60_000)]
    private static partial Regex SubcommandRow();

    /// <summary>With its description: one line in the list behind a mistake, and an empty one more in a help.</summary>
    [GeneratedRegex(@"^  -(?<name>[a-z-]+)[ =]?.*\n +\t?~.*\n\n?", RegexOptions.ExplicitCapture | RegexOptions.Multiline, 60_000)]
    private static partial Regex FlagRow();

    /// <summary>The real program lists the two groups in the other order.</summary>
    [GeneratedRegex(@"(?<own>Command Options(\n+ .*)+)\n\n(?<http>HTTP API Options(\n+ .*)+)", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex OwnOptionsFirst();

    [GeneratedRegex(@" \(default .*\)$", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Default();
}
