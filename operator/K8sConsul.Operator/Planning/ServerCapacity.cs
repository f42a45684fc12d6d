namespace K8sConsul.Operator.Planning;

/// <summary>How much room a server has left, as it reports itself. Sizes are 0 where a release does not report them.</summary>
public sealed record ServerCapacity
{
    /// <summary>The pod's name.</summary>
    public string Name { get; init; } = "";

    public long MemoryLimitBytes { get; init; }

    public long DataBytes { get; init; }

    /// <summary>The share of the memory that the data may take.</summary>
    public long DataBytesMax { get; init; }

    /// <summary>When the server last refused a write for lack of memory. Null: never since its start.</summary>
    public DateTime? LastRefusal { get; init; }

    public long DiskBytes { get; init; }

    public long DiskFreeBytes { get; init; }

    /// <summary>The Raft log cannot be written for lack of space.</summary>
    public bool IsDiskFull { get; init; }

    /// <summary>Why the mesh CA cannot use Vault. Only the leader reports it.</summary>
    public string? VaultProblem { get; init; }
}
