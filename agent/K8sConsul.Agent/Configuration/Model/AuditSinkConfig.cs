using K8sConsul.Posix;

namespace K8sConsul.Agent.Configuration;

/// <summary>One output of the audit log.</summary>
public sealed record AuditSinkConfig(string Name, string Path)
{
    /// <summary>This path stands for the agent's standard output on every system.</summary>
    public const string StandardOutput = "/dev/stdout";

    /// <summary>Of the files that the agent creates.</summary>
    public UnixFileMode Mode { get; init; } = FileModes.OwnerOnly;

    /// <summary>Zero is no limit.</summary>
    public TimeSpan RotateDuration { get; init; }

    /// <summary>0 is no limit.</summary>
    public long RotateBytes { get; init; }

    /// <summary>The rotated files that are kept: 0 keeps all, and a negative number none.</summary>
    public long RotateMaxFiles { get; init; }

    /// <summary>The requests that are left out. An empty method matches all.</summary>
    public IReadOnlyList<(string Method, string PathPrefix)> Exclusions { get; init; } = [];
}
