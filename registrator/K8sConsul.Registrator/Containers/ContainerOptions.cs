namespace K8sConsul.Registrator.Containers;

/// <summary>What gliderlabs/registrator takes as flags, under the same names, and our own.</summary>
internal sealed record ContainerOptions
{
    /// <summary><c>-internal</c>: the container's own address and port instead of the published ones.</summary>
    public bool Internal { get; init; }

    /// <summary><c>-explicit</c>: only what has a SERVICE_NAME.</summary>
    public bool Explicit { get; init; }

    /// <summary><c>-health</c>: each service gets the check of <see cref="ContainerHealth"/>.</summary>
    public bool Health { get; init; }

    /// <summary><c>-engine-id</c>: marks this engine's services; empty for what <see cref="EngineIdentity"/> finds.</summary>
    public string EngineId { get; init; } = string.Empty;

    /// <summary><c>-ip</c>: the address of published ports; empty for what the engine says.</summary>
    public string HostAddress { get; init; } = string.Empty;

    /// <summary><c>-useIpFromLabel</c>: the label that holds the address; empty for none.</summary>
    public string AddressLabel { get; init; } = string.Empty;

    /// <summary><c>-tags</c>: a comma list, or a template that gives one.</summary>
    public string Tags { get; init; } = string.Empty;

    /// <summary><c>-cleanup</c>: also remove what the original program has left under this host's name.</summary>
    public bool Cleanup { get; init; }

    /// <summary><c>-deregister=on-success</c>: a container that failed keeps its services until it is removed.</summary>
    public bool KeepFailed { get; init; }

    /// <summary><c>-resync</c>: how often all containers are read again. The original's 0 (never) is the default interval here.</summary>
    public TimeSpan Resync { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary><c>-retry-attempts</c>: more attempts to reach the agent at the start; -1 for ever.</summary>
    public int RetryAttempts { get; init; }

    /// <summary><c>-retry-interval</c>.</summary>
    public TimeSpan RetryInterval { get; init; } = TimeSpan.FromMilliseconds(2000);
}

/// <summary>The machine that the containers run on.</summary>
/// <param name="Name">The first part of each service's ID.</param>
/// <param name="Address">What the name resolves to; empty when it does not.</param>
/// <param name="EngineId">Stays the same when the engine, this program or the machine is restarted.</param>
internal sealed record ContainerHost(string Name, string Address, string EngineId);
