using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace K8sConsul.Kubernetes.Resources;

/// <summary>A pod, as far as somebody here asks for it.</summary>
/// <remarks>With setters: the generated reader would put null in place of the default of an init property that an answer lacks.</remarks>
public sealed record Pod
{
    public ObjectMeta Metadata { get; set; } = new();

    public PodSpec Spec { get; set; } = new();

    public PodStatus Status { get; set; } = new();
}

public sealed record ObjectMeta
{
    public string Name { get; set; } = string.Empty;

    public string Namespace { get; set; } = string.Empty;

    public ImmutableSortedDictionary<string, string>? Annotations { get; set; }

    /// <summary>Null unless the object is being deleted.</summary>
    public string? DeletionTimestamp { get; set; }
}

public sealed record PodSpec
{
    public ImmutableArray<Container> Containers { get; set; } = [];
}

public sealed record Container
{
    public string Name { get; set; } = string.Empty;

    public ImmutableArray<ContainerPort>? Ports { get; set; }
}

public sealed record ContainerPort
{
    public string Name { get; set; } = string.Empty;

    /// <summary>In the pod's own network.</summary>
    [JsonPropertyName("containerPort")]
    public int Port { get; set; }

    /// <summary>At the host's address; 0 for none.</summary>
    public int HostPort { get; set; }
}

public sealed record PodStatus
{
    /// <summary><c>Pending</c>, <c>Running</c>, <c>Succeeded</c>, <c>Failed</c> or <c>Unknown</c>.</summary>
    public string Phase { get; set; } = string.Empty;

    /// <summary>Empty until the pod has one.</summary>
    public string PodIP { get; set; } = string.Empty;

    public string HostIP { get; set; } = string.Empty;
}
