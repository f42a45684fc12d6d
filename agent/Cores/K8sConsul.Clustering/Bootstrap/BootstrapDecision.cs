using K8sConsul.Gossip;
using K8sConsul.Raft;

namespace K8sConsul.Clustering.Bootstrap;

public enum BootstrapStep
{
    /// <summary>Too few voters are alive. Decide again when the members change.</summary>
    Wait,

    /// <summary>A server expects another number. Decide again when the members change.</summary>
    ConflictingExpect,

    /// <summary>A server may found a cluster alone. Decide again when the members change.</summary>
    OtherFounder,

    /// <summary>A server has no node ID, or two have the same ID or address. Decide again when the members change.</summary>
    Indistinct,

    /// <summary>A report is missing. Ask all other live servers, and decide again.</summary>
    Ask,

    /// <summary>A server belongs to a cluster. Wait to be added to it, and do not decide again.</summary>
    Join,

    /// <summary>Write the configuration.</summary>
    Form,
}

/// <param name="Cause">The server that has led to the step, if it is one server.</param>
/// <param name="Configuration">Only for <see cref="BootstrapStep.Form"/>.</param>
public sealed record BootstrapDecision(BootstrapStep Step, ServerParts? Cause = null, RaftConfiguration? Configuration = null);
