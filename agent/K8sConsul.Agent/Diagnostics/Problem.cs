namespace K8sConsul.Agent.Diagnostics;

/// <summary>One finding of <c>consul status</c>. Each text consists of full sentences.</summary>
/// <param name="Kind">Names the problem in metrics and in the JSON format, so it never changes and contains no name of a user's.</param>
/// <param name="Cause">Empty if it is not known.</param>
public sealed record Problem(string Kind, Severity Severity, string Symptom, string Cause, string NextStep)
{
    /// <summary>Whether it can cause worse problems, and is therefore listed before them.</summary>
    public bool IsRootCause { get; init; }

    /// <summary>Orders problems of equal severity: causes have a lower rank than their effects.</summary>
    public int Rank { get; init; }

    /// <summary>The part of the diagnosis that has found it.</summary>
    public string Part { get; init; } = string.Empty;

    /// <summary>The problems that this one explains. They end with it, so nobody needs to follow their advice.</summary>
    public IReadOnlyList<Problem> Effects { get; init; } = [];

    /// <summary>What the error in <see cref="Cause"/> says. The output of a user's check is never classified.</summary>
    public ErrorKind Error { get; init; }

    /// <summary>Whether <see cref="Cause"/> is the error that a job has reported.</summary>
    public bool HasOwnError { get; init; }

    /// <summary>Whether the work has not failed again for a while.</summary>
    public bool IsQuiet { get; init; }

    /// <summary>Whether it was found in the data of a server that has lost the leader, and may have ended long ago.</summary>
    public bool IsFromOldData { get; init; }

    /// <summary>Whether the server that has found it reaches no other member, and so may be the only one with a fault.</summary>
    public bool MayBeCutOff { get; init; }

    /// <summary>Whether all its nodes are servers.</summary>
    public bool IsOfServers { get; init; }

    /// <summary>Whether it was seen at a mesh gateway, among others or alone.</summary>
    public bool HasMeshGateway { get; init; }

    /// <summary>Whether services are down only because gossip has lost the agents of all their nodes.</summary>
    public bool IsOfFailedAgents { get; init; }

    /// <summary>Where it was seen. An empty name stands for those that are not known.</summary>
    public IReadOnlyList<string> Nodes { get; init; } = [];

    /// <summary>The members whose name or address its error has.</summary>
    public IReadOnlyList<string> NamedNodes { get; init; } = [];

    /// <summary>Where the services that it needs have last left DNS, because gossip took their agent for failed.</summary>
    public IReadOnlyList<string> FormerNodes { get; init; } = [];

    /// <summary>Since it began; 0 if that is not known.</summary>
    public int Seconds { get; init; }

    /// <summary>The services and sidecars that do not work because of it.</summary>
    public IReadOnlyList<string> FailingServices { get; init; } = [];

    /// <summary>The services and sidecars whose failure would explain it.</summary>
    public IReadOnlyList<string> NeededServices { get; init; } = [];

    /// <summary>For a finding of the leader that this program does not know.</summary>
    public static Problem OfLaterRelease(string kind, string subjects) => new(
        kind,
        Severity.Unknown,
        $"The leader reports {kind} for {subjects}.",
        "The leader's release is newer than this program.",
        "Run \"consul status\" of that release.");
}
