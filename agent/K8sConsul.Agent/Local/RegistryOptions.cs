namespace K8sConsul.Agent.Local;

/// <summary>What the agent allows those who register.</summary>
public sealed record RegistryOptions
{
    /// <summary><c>enable_script_checks</c>: scripts from files and from the API. Default false.</summary>
    public bool EnableScriptChecks { get; init; }

    /// <summary><c>enable_local_script_checks</c>: scripts from files. Default false.</summary>
    public bool EnableLocalScriptChecks { get; init; }

    /// <summary>Shorter <c>deregister_critical_service_after</c> values are raised to this. Default 1 min.</summary>
    public TimeSpan DeregisterIntervalMin { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary><c>check_output_max_size</c>: how much of a report is kept. Default 4096.</summary>
    public int CheckOutputBytesMax { get; init; } = 4096;

    /// <summary>Says why no path of the HTTP API could name an ID, or returns null.</summary>
    public Func<string, string?> FindPathMistake { get; init; } = static _ => null;

    /// <summary>How often critical services are looked for. Default 30 s.</summary>
    public TimeSpan ReapInterval { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>For sidecars without a port: <c>ports.sidecar_min_port</c> to <c>ports.sidecar_max_port</c>.</summary>
    public PortRange SidecarPorts { get; init; } = new(21000, 21255);

    /// <summary>For checks that a proxy exposes: <c>ports.expose_min_port</c> to <c>ports.expose_max_port</c>.</summary>
    public PortRange ExposePorts { get; init; } = new(21500, 21755);
}
