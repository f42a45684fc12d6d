using K8sConsul.Contracts.Api;

namespace K8sConsul.Cli.Commands.Locks;

/// <summary>What to do next about a lock.</summary>
internal enum LockStep
{
    /// <summary>There is room: try the write that takes it.</summary>
    Take,

    /// <summary>Others hold it: look again when its keys have changed.</summary>
    Wait,

    /// <summary>It is held by our session.</summary>
    Hold,

    /// <summary>There is room, but our session has ended and must be replaced first.</summary>
    ReplaceSession,
}

/// <summary>What the keys of a lock tell.</summary>
/// <param name="Step">What to do next.</param>
/// <param name="Write">What takes the lock; null for other steps.</param>
internal readonly record struct LockView(LockStep Step, LockWrite? Write = null);

/// <summary>A write with a condition, which may not hold any more when it arrives.</summary>
internal sealed record LockWrite(string Key, byte[] Value, KvWriteOptions Options);

/// <summary>The key that is left when a lock has been released.</summary>
/// <param name="IsUsed">Somebody else has it now.</param>
/// <param name="ModifyIndex">For its removal, unless somebody is faster.</param>
internal readonly record struct LockRemains(bool IsUsed, ulong ModifyIndex);
