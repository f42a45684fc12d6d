namespace K8sConsul.Agent.Diagnostics;

/// <summary>The state of a part or of the whole datacenter. A later value is worse.</summary>
public enum Severity
{
    Well,

    /// <summary>Worth knowing, but nothing is broken.</summary>
    Notice,

    /// <summary>No problem was found, but something could not be seen.</summary>
    Unknown,

    Degraded,

    /// <summary>The agent cannot be used, or the datacenter accepts no writes.</summary>
    Down,
}
