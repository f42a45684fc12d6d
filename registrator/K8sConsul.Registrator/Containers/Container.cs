using System.Collections.Immutable;

namespace K8sConsul.Registrator.Containers;

/// <summary>What the engine says of a container, as far as services are made of it.</summary>
internal sealed record Container
{
    public required string Id { get; init; }

    /// <summary>As <c>docker ps</c> shows it.</summary>
    public string ShortId => Id[..Math.Min(ShortIdCharacters, Id.Length)];

    /// <summary>Without the slash that the engine puts before it.</summary>
    public required string Name { get; init; }

    /// <summary>The reference that it was created from: <c>registry:5000/a/redis:7</c>.</summary>
    public string Image { get; init; } = string.Empty;

    public ContainerStatus Status { get; init; } = ContainerStatus.Running;

    public long ExitCode { get; init; }

    public bool IsPaused { get; init; }

    public HealthStatus Health { get; init; }

    /// <summary>What the last run of its <c>HEALTHCHECK</c> printed; null unless that run failed.</summary>
    public string? FailureOutput { get; init; }

    /// <summary>Its last start. All times here are by the engine's clock.</summary>
    public DateTimeOffset StartedAt { get; init; }

    /// <summary>The engine was asked at this time, so the container was in this state then or later.</summary>
    public DateTimeOffset InspectedAt { get; init; }

    /// <summary>The signal with which <c>docker stop</c> begins.</summary>
    public int StopSignal { get; init; } = LinuxSignal.Terminate;

    /// <summary>How long <c>docker stop</c> waits unless it is given a time; negative for no limit, and null if it is not set.</summary>
    public TimeSpan? StopTimeout { get; init; }

    /// <summary>When the engine last sent it each signal, also in earlier runs. Only events say so.</summary>
    public ImmutableDictionary<int, DateTimeOffset> Signals { get; init; } = ImmutableDictionary<int, DateTimeOffset>.Empty;

    /// <summary><c>NAME=value</c> each.</summary>
    public IReadOnlyList<string> Environment { get; init; } = [];

    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Declared by the image or at creation.</summary>
    public IReadOnlyList<ContainerPort> ExposedPorts { get; init; } = [];

    /// <summary>Published or not: null for a port that is not.</summary>
    public IReadOnlyDictionary<ContainerPort, HostBinding?> Bindings { get; init; } = new Dictionary<ContainerPort, HostBinding?>();

    /// <summary>Ports that get no service because they cannot be read. See <see cref="PortKeys.Ignored"/>.</summary>
    public IReadOnlyList<string> IgnoredPorts { get; init; } = [];

    /// <summary><c>bridge</c>, <c>host</c>, <c>container:ID</c>, or the name of a network.</summary>
    public string NetworkMode { get; init; } = string.Empty;

    /// <summary>The container's address in each network, by the network's name. An address may be empty.</summary>
    public IReadOnlyDictionary<string, string> Addresses { get; init; } = new SortedDictionary<string, string>(StringComparer.Ordinal);

    /// <summary>What the flag <c>-tags</c> gives for this container.</summary>
    public IReadOnlyList<string> ForcedTags { get; init; } = [];

    /// <summary>Why the template of <c>-tags</c> has failed for this container; null if it has not.</summary>
    public string? TagsError { get; init; }

    /// <summary>The container whose network this one shares; null for none.</summary>
    public string? NetworkOwner => NetworkMode.StartsWith(NetworkOwnerPrefix, StringComparison.Ordinal) ? NetworkMode[NetworkOwnerPrefix.Length..] : null;

    /// <summary>The address outside of host ports: in the network that it was started in, or else in the first that gives it one.</summary>
    public string OwnAddress =>
        new[] { "bridge", NetworkMode }.Select(name => Addresses.GetValueOrDefault(name)).Concat(Addresses.Values)
            .FirstOrDefault(address => !string.IsNullOrEmpty(address)) ?? string.Empty;

    private const string NetworkOwnerPrefix = "container:";
    private const int ShortIdCharacters = 12;
}

internal enum ContainerStatus
{
    /// <summary>Running or paused: its services are registered.</summary>
    Running,

    /// <summary>Ended, and waiting to be started again by its restart policy.</summary>
    Restarting,

    /// <summary>Created and never started, or ended.</summary>
    Stopped,
}

/// <summary>The result of a container's <c>HEALTHCHECK</c>.</summary>
internal enum HealthStatus
{
    None,
    Starting,
    Healthy,
    Unhealthy,
}

internal readonly record struct ContainerPort(int Number, string Protocol) : IComparable<ContainerPort>
{
    public bool IsUdp => Protocol == "udp";

    public int CompareTo(ContainerPort other) =>
        Number != other.Number ? Number.CompareTo(other.Number) : string.CompareOrdinal(Protocol, other.Protocol);
}

/// <param name="Address"><c>0.0.0.0</c> for all of the host's.</param>
internal sealed record HostBinding(string Address, int Port);
