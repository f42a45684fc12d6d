namespace K8sConsul.Contracts.Model;

/// <summary>One page of the keys that expire, in the order of keys.</summary>
public sealed class KvTtlPage
{
    public List<KvTtlEntry> Entries { get; set; } = [];

    /// <summary>The position of the next page; empty on the last.</summary>
    public string Next { get; set; } = string.Empty;
}

public sealed class KvTtlEntry
{
    public string Key { get; set; } = string.Empty;

    /// <summary>That of the last write, as a Go duration.</summary>
    public string TTL { get; set; } = string.Empty;

    /// <summary>By the servers' clocks.</summary>
    public DateTimeOffset Deadline { get; set; }
}
