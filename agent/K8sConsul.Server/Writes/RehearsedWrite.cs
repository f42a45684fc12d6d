using K8sConsul.Server.Consensus;

namespace K8sConsul.Server.Writes;

/// <summary>What the <see cref="RehearsalGate"/> has found out about a command. Dispose it when the command has ended.</summary>
internal readonly record struct RehearsedWrite : IDisposable
{
    /// <summary>The encoded command. Null for a single key: encoding it only once it is admitted leaves less garbage.</summary>
    public byte[]? Entry { get; init; }

    /// <summary>What applying a large command keeps in memory, which for some commands is many times their size.</summary>
    public long KeptBytes { get; init; }

    /// <inheritdoc cref="State.Limits.RehearsalResult.EnlargementBytes"/>
    public long EnlargementBytes { get; init; }

    /// <summary>Not null if the state refuses the command, which is then not proposed.</summary>
    public ApplyOutcome? Withheld { get; init; }

    /// <summary>What the next large command waits for. Null if this one is small.</summary>
    public TaskCompletionSource? Turn { get; init; }

    public void Dispose() => Turn?.SetResult();
}
