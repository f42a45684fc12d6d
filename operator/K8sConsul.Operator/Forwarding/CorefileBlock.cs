namespace K8sConsul.Operator.Forwarding;

/// <summary>The server block that forwards a domain. Nothing outside of its two marker lines is changed.</summary>
/// <param name="Owner">The uid of the ConsulCluster.</param>
/// <param name="Domain">Such as consul.</param>
/// <param name="Address">The IP address of the DNS Service; CoreDNS accepts no names.</param>
public sealed record CorefileBlock(string Owner, string Domain, string Address)
{
    /// <summary>There is no <c>cache</c>: it keeps a TTL of 0 for 5 seconds, and so serves addresses of stopped pods.</summary>
    public string Text => $$"""
        {{Domain}}{{PortSuffix}} {
            errors{{BindLine}}
            forward . {{Address}} {
                max_concurrent 1000
            }
        }

        """;

    private string PortSuffix { get; init; } = ":53";

    private string BindLine { get; init; } = "";

    private string Begin => $"# BEGIN k8sconsul {Owner}";

    private string End => $"# END k8sconsul {Owner}";

    /// <summary>Shares the listener of a Corefile. Another one gets no queries, and CoreDNS exits if it cannot open it.</summary>
    public CorefileBlock ListeningLike(Corefile? corefile) => corefile?.DefaultServer is not { } server ? this : this with
    {
        PortSuffix = server.Keys.First(key => key is { Zone: "", IsPlainDns: true }).Port is { } port ? ":" + port : "",
        BindLine = server.ArgumentsOf("bind").Any() ? "\n    bind " + string.Join(' ', server.ArgumentsOf("bind")) : "",
    };

    /// <summary>The text with this block at its end, or in the place where it was.</summary>
    public string AddTo(string text)
    {
        string block = $"{Begin}\n{Text}{End}\n";
        if (Find(text) is { } place)
        {
            return text[..place.Start] + block + RemoveFrom(text[place.End..]);
        }

        return text.Length == 0 || text.EndsWith('\n') ? text + block : $"{text}\n{block}";
    }

    public string RemoveFrom(string text)
    {
        while (Find(text) is { } place)
        {
            text = text[..place.Start] + text[place.End..];
        }

        return text;
    }

    /// <summary>The first pair of markers. A marker whose partner was deleted encloses nothing.</summary>
    private Range? Find(string text)
    {
        int first = text.IndexOf(Begin, StringComparison.Ordinal);
        int end = first < 0 ? -1 : text.IndexOf(End, first, StringComparison.Ordinal);
        if (end < 0)
        {
            return null;
        }

        int after = end + End.Length;
        return text.LastIndexOf(Begin, end, StringComparison.Ordinal)..(text.AsSpan(after).StartsWith('\n') ? after + 1 : after);
    }
}
