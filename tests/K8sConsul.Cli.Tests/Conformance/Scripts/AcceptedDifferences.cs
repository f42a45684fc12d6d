namespace K8sConsul.Conformance.Tests.Scripts;

/// <summary>
/// Testdata/accepted*.txt: what we answer otherwise on purpose. An entry is a line <c>== script | case</c>, a line
/// <c>reason: …</c>, and the exact difference.
/// </summary>
internal sealed record AcceptedDifference(string Script, string Case, string Reason, IReadOnlyList<string> Lines)
{
    public static IReadOnlyList<AcceptedDifference> All { get; } = Read("accepted*.txt");

    public static AcceptedDifference? Of(string script, string title) =>
        All.SingleOrDefault(d => d.Script == script && d.Case == title);

    public static List<AcceptedDifference> Read(string files)
    {
        var all = new List<AcceptedDifference>();
        string text = string.Join('\n', Directory.EnumerateFiles(ScriptReader.Folder, files).Select(File.ReadAllText));
        foreach (string part in ("\n" + text).Split("\n== ").Skip(1))
        {
            string[] lines = part.TrimEnd('\n').Split('\n');
            string[] head = lines[0].Split(" | ");
            const string Prefix = "reason: ";
            if (head.Length != 2 || lines.Length < 3 || !lines[1].StartsWith(Prefix, StringComparison.Ordinal))
            {
                throw new FormatException($"{files}: not understood: {lines[0]}");
            }

            all.Add(new AcceptedDifference(head[0], head[1], lines[1][Prefix.Length..], lines[2..]));
        }

        return all;
    }
}
