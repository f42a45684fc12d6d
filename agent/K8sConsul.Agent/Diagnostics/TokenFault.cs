namespace K8sConsul.Agent.Diagnostics;

/// <summary>What a denial says about the token.</summary>
public enum TokenFault
{
    NotStated,

    /// <summary>The request had no token.</summary>
    Missing,

    /// <summary>The token lacks a permission.</summary>
    TooNarrow,

    /// <summary>The servers do not have the token.</summary>
    Unknown,
}
