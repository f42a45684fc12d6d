using System.Net;

namespace K8sConsul.Proxy.Configuration;

/// <summary>Where an instance listens, and the identity that it must prove there.</summary>
internal sealed record InstanceAddress(EndPoint EndPoint, string Service, string Datacenter)
{
    /// <summary>The port of the application that its proxy is asked for; null for the port of the service.</summary>
    public int? TargetPort { get; init; }

    /// <summary>The name that a terminating gateway has resolved to <see cref="EndPoint"/>; null if the instance has none.</summary>
    public string? HostName { get; init; }

    /// <summary>The application handles the mesh's TLS itself, without a proxy.</summary>
    public bool IsNative { get; init; }
}
