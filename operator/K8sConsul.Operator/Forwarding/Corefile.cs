using System.Text.RegularExpressions;

namespace K8sConsul.Operator.Forwarding;

/// <summary>An address of a server block, such as <c>dns://consul.:53</c>.</summary>
/// <param name="Port">Null: the default port of the CoreDNS process.</param>
public sealed record ServerKey(string Zone, string? Port, bool IsPlainDns)
{
    public static ServerKey Parse(string key)
    {
        string[] scheme = key.TrimEnd(',').Split("://", 2);
        string[] address = scheme[^1].Split(':', 2);
        return new ServerKey(DnsZone.Normalize(address[0]), address.ElementAtOrDefault(1), scheme is [_] or ["dns", _]);
    }
}

/// <param name="Directives">The plugins, each as its name and arguments, without their own blocks.</param>
public sealed record ServerBlock(IReadOnlyList<ServerKey> Keys, IReadOnlyList<IReadOnlyList<string>> Directives)
{
    public IEnumerable<string> ArgumentsOf(string plugin) =>
        Directives.Where(words => words[0] == plugin).SelectMany(words => words.Skip(1));
}

/// <summary>The top-level structure of a CoreDNS configuration.</summary>
/// <param name="Imports">The patterns of files with further server blocks.</param>
public sealed partial record Corefile(IReadOnlyList<ServerBlock> Servers, IReadOnlyList<string> Imports)
{
    /// <summary>The block that receives the queries of pods for names outside the cluster.</summary>
    public ServerBlock? DefaultServer =>
        Servers.FirstOrDefault(server => server.Keys.Any(key => key is { Zone: "", IsPlainDns: true }));

    public IEnumerable<string> KubernetesZones => Servers.SelectMany(server => server.ArgumentsOf("kubernetes")).Select(DnsZone.Normalize);

    /// <summary>A line break, a comment, a quoted string (which may span lines), an unmatched quote, or a word.</summary>
    [GeneratedRegex("""\n|#.*|"(?:[^"\\]|\\[\s\S])*"|"|[^\s#]+""", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Token { get; }

    public bool Serves(string domain) => Servers.Any(server => server.Keys.Any(key => key.Zone == DnsZone.Normalize(domain)));

    /// <returns>Null if no block can follow the text: a brace or quote is unmatched, or a server block has no braces.</returns>
    public static Corefile? Parse(string text)
    {
        var tokens = new Queue<string>(Token.Matches(text).Select(match => match.Value).Where(token => token[0] != '#'));
        if (tokens.Contains("\""))
        {
            return null;
        }

        List<ServerBlock> servers = [];
        List<string> imports = [];
        while (SkipLineBreaks(tokens))
        {
            List<string> header = ReadWords(tokens);
            if (header is ["import", string pattern])
            {
                imports.Add(pattern);
                continue;
            }

            while (header is [.., [.., ',']] && SkipLineBreaks(tokens) && ReadWords(tokens) is { Count: > 0 } more)
            {
                header.AddRange(more);
            }

            if (header is [] or ["import", ..] || !SkipLineBreaks(tokens) || tokens.Dequeue() != "{" || ReadBody(tokens) is not { } body)
            {
                return null;
            }

            servers.Add(new ServerBlock([.. header.Select(ServerKey.Parse)], body));
        }

        return new Corefile(servers, imports);
    }

    private static List<IReadOnlyList<string>>? ReadBody(Queue<string> tokens)
    {
        List<IReadOnlyList<string>> directives = [];
        int depth = 1;
        while (depth > 0 && SkipLineBreaks(tokens))
        {
            List<string> words = ReadWords(tokens);
            if (words.Count == 0)
            {
                depth += tokens.Dequeue() == "{" ? 1 : -1;
            }
            else if (depth == 1)
            {
                directives.Add(words);
            }
        }

        return depth == 0 ? directives : null;
    }

    private static List<string> ReadWords(Queue<string> tokens)
    {
        List<string> words = [];
        while (tokens.TryPeek(out string? token) && token is not ("\n" or "{" or "}"))
        {
            words.Add(tokens.Dequeue().Trim('"'));
        }

        return words;
    }

    /// <returns>Whether a token is left.</returns>
    private static bool SkipLineBreaks(Queue<string> tokens)
    {
        while (tokens.TryPeek(out string? token) && token == "\n")
        {
            tokens.Dequeue();
        }

        return tokens.Count > 0;
    }
}
