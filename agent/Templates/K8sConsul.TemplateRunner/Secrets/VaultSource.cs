using System.Diagnostics;
using K8sConsul.TemplateRunner.Configuration;
using K8sConsul.TemplateRunner.Dependencies;
using K8sConsul.TemplateRunner.Watching;
using Microsoft.Extensions.Logging;

namespace K8sConsul.TemplateRunner.Secrets;

/// <summary>Creates the fetchers of Vault's dependencies, and holds what they share.</summary>
internal sealed record VaultSource(VaultSession Session, VaultConfig Config, RenderedCertificates Files, TimeProvider Time, ILogger Logger)
    : IDependencySource
{
    /// <summary>From 0 to 1.</summary>
    public Func<double> Random { get; init; } = System.Random.Shared.NextDouble;

    public SecretSchedule NewSchedule() => new(Config.DefaultLeaseDuration, Config.LeaseRenewalThreshold, Random());

    public IDependencyFetcher Open(Dependency dependency) => dependency.Kind switch
    {
        DependencyKind.VaultRead or DependencyKind.VaultWrite => new SecretFetcher(this, dependency),
        DependencyKind.VaultList => new SecretListFetcher(this, dependency),
        DependencyKind.VaultCertificate => new CertificateFetcher(this, dependency),
        _ => throw new UnreachableException(),
    };
}
