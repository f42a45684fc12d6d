using System.Text.RegularExpressions;

namespace K8sConsul.Cli.Tests.Transcripts;

/// <summary>Puts fixed words in the place of what differs from run to run. Where tables are lined up they are of the same length.</summary>
internal sealed partial class Normaliser
{
    /// <summary>Of a UUID: what is before its first hyphen.</summary>
    private const int PrefixLength = 8;

    private readonly List<(string Actual, string Fixed)> _words = [];

    /// <summary>Looked for when whole IDs have been replaced.</summary>
    private readonly List<(string Actual, string Fixed)> _prefixes = [];

    public void Add(string actual, string replacement)
    {
        _words.Add((actual, replacement));
    }

    /// <summary>Gives the UUIDs of an agent's answer names, in their order. Those in the answer that have one already keep it.</summary>
    public void AddNewIds(string answer, Queue<string> names)
    {
        foreach (Match id in Uuid().Matches(answer))
        {
            if (names.Count == 0)
            {
                return;
            }

            // Those that begin with zeros are Consul's own, or the test's.
            if (!id.Value.StartsWith("00000000", StringComparison.Ordinal) && !_words.Exists(word => word.Actual == id.Value))
            {
                string name = names.Dequeue();
                Add(id.Value, name);
                _prefixes.Add((id.Value[..PrefixLength], name[..PrefixLength]));
            }
        }
    }

    public string Apply(string text)
    {
        text = Name(text);
        text = Time().Replace(text, "{time}");
        text = WithoutPlaces(text);
        text = Temporary().Replace(text, ".tmp{n}");
        text = DebugFolder().Replace(text, "{debug}");
        return Key().Replace(text, "{key}");
    }

    /// <summary>Only the words. What a command reads must stay what it is.</summary>
    public string Name(string text)
    {
        foreach ((string actual, string replacement) in _words.Concat(_prefixes))
        {
            text = text.Replace(actual, replacement, StringComparison.Ordinal);
        }

        return text;
    }

    /// <summary>The way back, for arguments.</summary>
    public string Restore(string text)
    {
        foreach ((string actual, string replacement) in _words.Concat(_prefixes))
        {
            text = text.Replace(replacement, actual, StringComparison.Ordinal);
        }

        return text;
    }

    /// <summary>Ours adds the place of a mistake in a configuration, which Consul does not tell.</summary>
    public static string WithoutPlaces(string text)
    {
        return Place().Replace(text, string.Empty);
    }

    /// <summary>Of two agents: Raft's indexes depend on how many elections and flushes there were, and Go lists a service's tags in any order.</summary>
    public static string WithoutIndexes(string text)
    {
        text = Index().Replace(text, "${head}{n}");
        text = SnapshotId().Replace(text, "{id}");
        text = EventId().Replace(text, "{id}");
        text = RuntimeVersion().Replace(text, "{runtime}");
        text = TextLines().Replace(text, static list => string.Concat(list.Value.Split('\n').Select(static line => line.TrimEnd(',')).Order(StringComparer.Ordinal)));
        return Figure().Replace(text, "${head}{n}");
    }

    [GeneratedRegex(@"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}(Z|[+-]\d{4})", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Time();

    [GeneratedRegex("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Uuid();

    [GeneratedRegex(@" \(line \d+[^)]*\)", RegexOptions.None, 60_000)]
    private static partial Regex Place();

    [GeneratedRegex(@"\.tmp\d+", RegexOptions.None, 60_000)]
    private static partial Regex Temporary();

    [GeneratedRegex(@"consul-debug-\d+", RegexOptions.None, 60_000)]
    private static partial Regex DebugFolder();

    [GeneratedRegex(@"(?<![A-Za-z0-9+/])[A-Za-z0-9+/]{43}=(?![A-Za-z0-9+/=])", RegexOptions.None, 60_000)]
    private static partial Regex Key();

    [GeneratedRegex(@"(?<head>(CreateIndex|ModifyIndex|Index|Term|Size) +|""(Create|Modify)Index"": |to index )\d+", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Index();

    [GeneratedRegex(@"\d+-\d+-\d{13}", RegexOptions.None, 60_000)]
    private static partial Regex SnapshotId();

    [GeneratedRegex(@"(?m)(^ +""[^""\n]*"",?$\n?){2,}", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex TextLines();

    [GeneratedRegex("(?<=Event ID: )[0-9a-f-]{36}", RegexOptions.None, 60_000)]
    private static partial Regex EventId();

    /// <summary>Of the agent, as <c>consul info</c> shows it.</summary>
    [GeneratedRegex(@"(?m)(?<=^\tversion = )(go|\.NET ).*$", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex RuntimeVersion();

    [GeneratedRegex(@"(?m)^(?<head>\t[a-z_]+ = )\d+$", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Figure();
}
