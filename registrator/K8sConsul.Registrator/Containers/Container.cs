namespace K8sConsul.Registrator.Containers;

/// <summary>What the engine says of a container, as far as services are made of it.</summary>
internal sealed record Container
{
    public required string Id { get; init; }

    /// <summary>Without the slash that the engine puts before it.</summary>
    public required string Name { get; init; }

    /// <summary>The reference that it was created from: <c>registry:5000/a/redis:7</c>.</summary>
    public string Image { get; init; } = string.Empty;

    public ContainerStatus Status { get; init; } = ContainerStatus.Running;

    public long ExitCode { get; init; }

    /// <summary><c>NAME=value</c> each.</summary>
    public IReadOnlyList<string> Environment { get; init; } = [];

    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Declared by the image or at creation.</summary>
    public IReadOnlyList<ContainerPort> ExposedPorts { get; init; } = [];

    /// <summary>Published or not: null for a port that is not.</summary>
    public IReadOnlyDictionary<ContainerPort, HostBinding?> Bindings { get; init; } = new Dictionary<ContainerPort, HostBinding?>();

    /// <summary><c>bridge</c>, <c>host</c>, <c>container:ID</c>, or the name of a network.</summary>
    public string NetworkMode { get; init; } = string.Empty;

    /// <summary>The container's address in each network, by the network's name. An address may be empty.</summary>
    public IReadOnlyDictionary<string, string> Addresses { get; init; } = new SortedDictionary<string, string>(StringComparer.Ordinal);

    /// <summary>What the flag <c>-tags</c> gives for this container.</summary>
    public IReadOnlyList<string> ForcedTags { get; init; } = [];

    /// <summary>The container whose network this one shares; null for none.</summary>
    public string? NetworkOwner => NetworkMode.StartsWith(NetworkOwnerPrefix, StringComparison.Ordinal) ? NetworkMode[NetworkOwnerPrefix.Length..] : null;

    /// <summary>The address outside of host ports: in the network that it was started in, or else in the first that gives it one.</summary>
    public string OwnAddress =>
        new[] { "bridge", NetworkMode }.Select(name => Addresses.GetValueOrDefault(name)).Concat(Addresses.Values)
            .FirstOrDefault(address => !string.IsNullOrEmpty(address)) ?? string.Empty;

    private const string NetworkOwnerPrefix = "container:";
}

internal enum ContainerStatus
{
    /// <summary>Running or paused: its services are registered.</summary>
    Running,

    /// <summary>Created and never started, ended, or waiting for its restart.</summary>
    Stopped,
}

internal readonly record struct ContainerPort(int Number, string Protocol) : IComparable<ContainerPort>
{
    public bool IsUdp => Protocol == "udp";

    public int CompareTo(ContainerPort other) =>
        Number != other.Number ? Number.CompareTo(other.Number) : string.CompareOrdinal(Protocol, other.Protocol);
}

/// <param name="Address"><c>0.0.0.0</c> for all of the host's.</param>
internal sealed record HostBinding(string Address, int Port);
