namespace K8sConsul.Outcomes;

/// <summary>How a request or a TCP connection through a proxy ended, by who is responsible.</summary>
public enum CallOutcome
{
    /// <summary>The application accepted the connection, or responded with a status below 500.</summary>
    Succeeded,

    /// <summary>The application responded with a server error, refused the connection, or did not respond.</summary>
    ApplicationError,

    /// <summary>An intention or another configured rule refused it.</summary>
    Denied,

    /// <summary>The mesh could not deliver it.</summary>
    Failed,

    /// <summary>A rate limit refused it. A <see cref="TrafficRow"/> also counts it as denied.</summary>
    Limited,
}
