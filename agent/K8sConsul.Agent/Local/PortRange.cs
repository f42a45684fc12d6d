namespace K8sConsul.Agent.Local;

/// <summary>Ports that the agent allocates, including both ends. A bound below 1 disables allocation.</summary>
public sealed record PortRange(int Min, int Max)
{
    public bool IsDisabled => Min < 1 || Max < 1;

    /// <returns>The lowest free port, or null.</returns>
    public int? FirstFree(IEnumerable<int> used) => IsDisabled
        ? null
        : Enumerable.Range(Min, Math.Max(Max - Min + 1, 0)).Except(used).Select(static port => (int?)port).FirstOrDefault();
}
