using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace K8sConsul.AspNetCore;

/// <summary>How the application appears in Consul's catalog.</summary>
public sealed class ConsulRegistrationOptions
{
    /// <summary>
    /// The ID of this instance, which must be unique at its agent. Default: the service's name, the machine's name and the port.
    /// </summary>
    public string? Id { get; set; }

    /// <summary>
    /// The address at which others reach this instance. Default: the address that it listens on. If it listens on all addresses,
    /// the default is the node's address for an agent on this machine, and otherwise the address from which it reaches the agent.
    /// </summary>
    /// <remarks>A default that is a loopback address causes a warning, unless the agent's node has such an address too.</remarks>
    public string? Address { get; set; }

    /// <summary>
    /// The port at which others reach this instance, such as a container's published port. Default: the port that it listens on.
    /// </summary>
    /// <remarks>
    /// An application that listens only on a Unix socket or a named pipe needs this option, or it does not start.
    /// One that listens nowhere, as in a test server, starts without it and is not registered.
    /// </remarks>
    public int? Port { get; set; }

    /// <summary>
    /// Chooses among several listeners: <c>http</c> or <c>https</c>. Default: the first TCP listener. Without such a listener, this is
    /// the scheme of <see cref="Port"/>, and the default is <c>http</c>.
    /// </summary>
    public string? Scheme { get; set; }

    /// <summary>The tags of the instance.</summary>
    public IList<string> Tags { get; } = [];

    /// <summary>The metadata of the instance. The key <c>scheme</c> is added, which service discovery reads.</summary>
    public IDictionary<string, string> Meta { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Which of the application's health checks decide its health in Consul. Default: all.</summary>
    public Func<HealthCheckRegistration, bool>? HealthCheckPredicate { get; set; }

    /// <summary>
    /// The time between two reports, and the time that the health checks may take. An instance that has not reported for three intervals
    /// is critical. From 100 milliseconds to one hour. Default: 5 seconds.
    /// </summary>
    public TimeSpan HealthInterval { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The agent removes an instance that has been critical for this long, as after a crash. At least, and by default, one minute.
    /// </summary>
    public TimeSpan DeregisterCriticalAfter { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// How long the application keeps listening after it has deregistered, so that its callers notice first. Up to one hour. Default: 1
    /// second.
    /// </summary>
    public TimeSpan ShutdownDelay { get; set; } = TimeSpan.FromSeconds(1);

    internal void Check()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(HealthInterval, TimeSpan.FromMilliseconds(100));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(HealthInterval, TimeSpan.FromHours(1));
        ArgumentOutOfRangeException.ThrowIfLessThan(DeregisterCriticalAfter, TimeSpan.FromMinutes(1));
        ArgumentOutOfRangeException.ThrowIfLessThan(ShutdownDelay, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(ShutdownDelay, TimeSpan.FromHours(1));
        if (Port is < 1 or > ushort.MaxValue)
        {
            throw new ArgumentOutOfRangeException(nameof(Port), Port, "A port is a number from 1 to 65535.");
        }

        if (Scheme?.ToUpperInvariant() is not (null or "HTTP" or "HTTPS"))
        {
            throw new ArgumentOutOfRangeException(nameof(Scheme), Scheme, "The scheme is http or https.");
        }
    }
}
