namespace K8sConsul.Proxy.Tests.Instances.Simulation;

internal enum FaultKind
{
    /// <summary>It takes ten times as long.</summary>
    Slow,
    Hanging,

    /// <summary>It responds at once with a server error.</summary>
    Broken,

    /// <summary>It responds at once with 429.</summary>
    Refusing,

    /// <summary>It has lost a part of its capacity.</summary>
    Overloaded,

    /// <summary>It is quicker than the others, but refuses what exceeds a share of all calls.</summary>
    RateLimited,
}

/// <param name="Instance">Its index.</param>
/// <param name="Share">Of the calls that it affects, or of the capacity that is lost.</param>
/// <param name="From">In seconds, as is its end.</param>
internal sealed record Fault(int Instance, FaultKind Kind, double Share, double From, double Until = double.PositiveInfinity);
