using K8sConsul.Contracts.Model;

namespace K8sConsul.Cli.Commands.Kv.History;

/// <summary>What came of carrying out <see cref="KeyWrites"/>. Nothing of it has been printed, because a sync may try again.</summary>
internal sealed class WriteOutcome
{
    /// <summary>The number of keys that were written.</summary>
    public int Done { get; set; }

    /// <summary>Why not all keys were written; null if they were.</summary>
    public string? Failure { get; set; }

    /// <summary>The lines that come before <see cref="Failure"/>.</summary>
    public List<string> Details { get; } = [];

    /// <summary>The operations that the servers have refused one by one.</summary>
    public List<TxnKvOperation> Refused { get; } = [];

    /// <summary>A whole request has failed after something was written, or may have been.</summary>
    public bool HasStoppedHalfway { get; set; }

    /// <summary>Nothing was written, because the check has failed, or because the servers do not take it.</summary>
    public bool IsCheckRefused { get; set; }
}
