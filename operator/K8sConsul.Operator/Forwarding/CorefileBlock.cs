using System.Text;

namespace K8sConsul.Operator.Forwarding;

/// <summary>Why a Corefile is left as it is.</summary>
public enum CorefileRefusal
{
    None,

    /// <summary>Somebody else's block answers for the domain.</summary>
    ForeignBlock,

    /// <summary>Its braces do not match: whatever is added might end up inside of another block.</summary>
    Unbalanced,
}

/// <summary>
/// The block that forwards a domain, within a Corefile. Pure. Nothing outside of the two marker lines changes, down to the last byte.
/// </summary>
/// <param name="Owner">Whose block it is: the ConsulCluster's uid.</param>
/// <param name="Domain">Such as consul.</param>
/// <param name="Address">Where it is answered: CoreDNS takes addresses and no names.</param>
public sealed record CorefileBlock(string Owner, string Domain, string Address)
{
    private string Begin => $"# BEGIN k8sconsul {Owner}";

    private string End => $"# END k8sconsul {Owner}";

    /// <summary>There is no <c>cache</c>: it keeps a TTL of 0 for 5 seconds, and so serves addresses of stopped pods.</summary>
    public string Text => $$"""
        {{Domain}}:53 {
            errors
            forward . {{Address}} {
                max_concurrent 1000
            }
        }

        """;

    /// <summary>The Corefile with this block at its end, or in the place where it was.</summary>
    public string? AddTo(string corefile, out CorefileRefusal refusal)
    {
        string others = RemoveFrom(corefile);
        refusal = Check(others);
        if (refusal != CorefileRefusal.None)
        {
            return null;
        }

        string block = $"{Begin}\n{Text}{End}\n";
        int at = corefile.IndexOf(Begin, StringComparison.Ordinal);
        if (at >= 0)
        {
            return others.Insert(at, block);
        }

        return corefile.Length == 0 || corefile.EndsWith('\n') ? corefile + block : $"{corefile}\n{block}";
    }

    public string RemoveFrom(string corefile)
    {
        int begin = corefile.IndexOf(Begin, StringComparison.Ordinal);
        int end = begin < 0 ? -1 : corefile.IndexOf(End, begin, StringComparison.Ordinal);
        if (end < 0)
        {
            return corefile;
        }

        int after = end + End.Length;
        return corefile.Remove(begin, (after < corefile.Length && corefile[after] == '\n' ? after + 1 : after) - begin);
    }

    private CorefileRefusal Check(string corefile)
    {
        int depth = 0;
        var header = new StringBuilder();
        foreach (string line in corefile.Split('\n'))
        {
            foreach (string word in Words(line))
            {
                switch (word)
                {
                    case "{":
                        if (depth++ == 0 && header.ToString().Split(' ', StringSplitOptions.RemoveEmptyEntries).Any(IsOwnZone))
                        {
                            return CorefileRefusal.ForeignBlock;
                        }

                        break;
                    case "}":
                        header.Clear();
                        if (--depth < 0)
                        {
                            return CorefileRefusal.Unbalanced;
                        }

                        break;
                    default:
                        if (depth == 0)
                        {
                            header.Append(word.Replace(',', ' ')).Append(' ');
                        }

                        break;
                }
            }
        }

        return depth == 0 ? CorefileRefusal.None : CorefileRefusal.Unbalanced;
    }

    /// <summary>Whether a server block's address is this domain: "consul", "consul.", "dns://consul:53".</summary>
    private bool IsOwnZone(string address)
    {
        int scheme = address.IndexOf("://", StringComparison.Ordinal);
        string zone = scheme < 0 ? address : address[(scheme + 3)..];
        int port = zone.LastIndexOf(':');
        return string.Equals((port < 0 ? zone : zone[..port]).TrimEnd('.'), Domain.TrimEnd('.'), StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>As CoreDNS splits a line: at spaces, but not inside of quotes, up to a word that begins with #. A brace is one when it is a word.</summary>
    private static IEnumerable<string> Words(string line)
    {
        var word = new StringBuilder();
        bool isQuoted = false;
        foreach (char letter in line)
        {
            if (letter == '"')
            {
                isQuoted = !isQuoted;
                word.Append(letter);
            }
            else if (!isQuoted && char.IsWhiteSpace(letter))
            {
                if (word.Length > 0)
                {
                    yield return word.ToString();
                    word.Clear();
                }
            }
            else if (!isQuoted && letter == '#' && word.Length == 0)
            {
                yield break;
            }
            else
            {
                word.Append(letter);
            }
        }

        if (word.Length > 0)
        {
            yield return word.ToString();
        }
    }
}
