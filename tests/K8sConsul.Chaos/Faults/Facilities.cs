namespace K8sConsul.Chaos.Faults;

/// <summary>What some faults need, and not every run has.</summary>
[Flags]
internal enum Facilities
{
    None = 0,

    /// <summary>The kernel can delay, reorder and duplicate packets.</summary>
    Netem = 1,
    Faketime = 2,
    PreviousRelease = 4,
    ClientAgents = 8,
    Strace = 16,
}
