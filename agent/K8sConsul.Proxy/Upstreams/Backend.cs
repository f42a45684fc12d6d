namespace K8sConsul.Proxy.Upstreams;

/// <summary>What load balancing knows of an instance. Guarded by the lock of its <see cref="LoadBalancer{T}"/>.</summary>
internal class Backend(string name)
{
    public ulong Hash { get; } = RequestHash.Of(name);

    public int Weight { get; set; }

    public Proximity Proximity { get; set; }

    public int Active { get; set; }

    /// <summary>The running score of weighted round robin.</summary>
    public double Credit { get; set; }

    /// <summary>Once, round robin lets the next backend go first.</summary>
    public bool DefersTurn { get; set; }

    /// <summary>Of all its calls so far.</summary>
    public long Failures { get; set; }

    public InstanceRecord Record { get; } = new();
}
