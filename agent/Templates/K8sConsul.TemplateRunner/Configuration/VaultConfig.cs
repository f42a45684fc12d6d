namespace K8sConsul.TemplateRunner.Configuration;

/// <summary>The block <c>vault</c>.</summary>
public sealed record VaultConfig
{
    public VaultConnectionConfig Connection { get; init; } = new();

    public RetryConfig Retry { get; init; } = new();

    /// <summary><c>default_lease_duration</c>: the lease that is assumed for a secret without one. 5 min.</summary>
    public TimeSpan DefaultLeaseDuration { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary><c>lease_renewal_threshold</c>: the share of a lease that cannot be renewed after which the secret is read again.</summary>
    public double LeaseRenewalThreshold { get; init; } = 0.9;
}
