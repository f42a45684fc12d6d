namespace K8sConsul.Agent.Diagnostics.Observing;

public enum GapKind
{
    /// <summary>The agent's release does not report it. The user can do nothing about that.</summary>
    Unsupported,

    /// <summary>The feature is turned off, so there is nothing to see.</summary>
    Disabled,

    /// <summary>The token lacks a permission, or does not exist.</summary>
    Denied,

    /// <summary>The agent responded with an error, or with data that may be out of date.</summary>
    Failed,

    /// <summary>The agent could not be reached, or did not respond in time.</summary>
    NoResponse,
}
