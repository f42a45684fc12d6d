using System.Text.RegularExpressions;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Checks what the CRD cannot, or cannot on every supported Kubernetes version.</summary>
internal sealed partial class SpecValidator : ISubReconciler
{
    /// <summary>Pods get the label value NAME-server-HASH, which may have 63 characters.</summary>
    private const int NameLengthMax = 45;

    private static readonly string[] ReservedAnnotations =
    [
        ClusterTokens.ModeAnnotation, ClusterCertificates.StageAnnotation, ClusterCertificates.TrustAnnotation,
        Recovery.TemplateAnnotation, Recovery.BaseTemplateAnnotation, MeshObjects.IdentitiesAnnotation, MigrationSettings.Annotation,
        MachineObjects.AddressAnnotation,
    ];

    [GeneratedRegex("^[a-z][a-z0-9-]*$", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex ServiceName { get; }

    [GeneratedRegex(ConsulCluster.UnusableDomain, RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex UnusableDomain { get; }

    public string Name => "Validation";

    public Workloads BlockedByFailure(ReconcileContext context) => Workloads.All;

    public Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        ConsulClusterSpec spec = context.Cluster.Spec;
        if (context.Wanted.VolumeSize <= 0)
        {
            throw ReconcileException.InvalidSpec("servers.storage.size must be greater than zero");
        }

        foreach ((string field, PodsSpec pods) in new (string, PodsSpec)[] { ("servers", spec.Servers), ("agents", spec.Agents) })
        {
            if (pods.Annotations?.Keys.FirstOrDefault(ReservedAnnotations.Contains) is { } annotation)
            {
                throw ReconcileException.InvalidSpec($"{field}.annotations cannot set {annotation}: the operator depends on it");
            }
        }

        // This stops all templates, so servers that machines can reach never lose TLS, ACLs or their gossip key.
        if (MachinesReconciler.WhyInvalid(spec) is { } invalid)
        {
            throw ReconcileException.InvalidSpec(invalid);
        }

        // Replication would replace this datacenter's policies and global tokens with those of the other one.
        if (context is { IsNew: false, Layout: { Primary: not null, Access: not AccessStage.Off }, State.ServerTemplate: { } servers }
            && !ClusterTokens.Replicates(servers.Spec))
        {
            spec.Federation!.PrimaryDatacenter = null;
            context.Refusals.Add(new Problem(
                "ImmutableField", "federation.primaryDatacenter cannot be set once a datacenter has its own ACLs: remove it"));
        }

        if (spec.ExternalChecks is { Enabled: true } && ServerThatIgnoresExternalChecks(context.State) is { } server)
        {
            context.Refusals.Add(new Problem(
                "ImageTooOld", $"externalChecks has no effect on {server}: set image to version 2.1 or later, or remove externalChecks"));
        }

        if (spec is { Audit.Enabled: true, Acl.Enabled: false })
        {
            context.Refusals.Add(new Problem("UnusedField", "audit has no effect without acl.enabled: turn on ACLs, or remove audit"));
        }

        if (spec.Audit is { Enabled: true } && context.State.Observed.Consensus is { } consensus
            && consensus.ServersBefore(new Version(2, 3)).Intersect(context.ReadyServersOfImage, StringComparer.Ordinal).Any())
        {
            context.Refusals.Add(new Problem(
                "ImageTooOld", $"{context.Image} writes no audit log: set image to version 2.3 or later, or remove audit"));
        }

        if (PeeringObjects.HasService(spec) && !PeeringObjects.HasDedicatedPort(spec)
            && spec is not { Acl: { Enabled: true, DefaultPolicy: "deny" }, Tls.Mode: not "off" })
        {
            context.Warnings.Add(new Problem(
                "ApiExposed",
                "peering.expose opens the whole HTTP API of the servers: set peering.dedicatedPort, "
                + "or turn on TLS, and ACLs with defaultPolicy deny"));
        }

        return Task.CompletedTask;
    }

    /// <exception cref="ReconcileException">The cluster's objects cannot be named after it.</exception>
    public static void ValidateName(ConsulCluster cluster)
    {
        string name = cluster.Metadata.Name;
        if (cluster.Status?.Bootstrapped != true && (name.Length > NameLengthMax || !ServiceName.IsMatch(name)))
        {
            throw new ReconcileException(
                "InvalidName",
                $"Services and pods cannot be named after {name}: create the cluster with a name that starts with a letter "
                + $"and has at most {NameLengthMax} letters, digits and hyphens");
        }
    }

    /// <summary>Resets the fields in this copy of the spec. Kubernetes before 1.25 does not enforce the CRD's rules.</summary>
    public static List<Problem> RestoreImmutableFields(ConsulCluster cluster)
    {
        List<Problem> refusals = [];
        if (cluster.Status is { Datacenter: { } datacenter, Domain: { } domain } status)
        {
            cluster.Spec.Datacenter = Restore("datacenter", cluster.Spec.Datacenter, datacenter);

            // Members verify the domain in each other's certificates.
            if (!UnusableDomain.IsMatch(domain) || status.Tls is { Stage: not nameof(TlsStage.Off) })
            {
                cluster.Spec.Domain = Restore("domain", cluster.Spec.Domain, domain);
            }
        }

        return refusals;

        string Restore(string field, string wanted, string present)
        {
            if (wanted != present)
            {
                refusals.Add(new Problem("ImmutableField", $"{field} cannot change: set it back to {present}"));
            }

            return present;
        }
    }

    /// <summary>Only a pod that was started with the setting counts, so that an upgrade which also turns it on gives no Warning.</summary>
    private static string? ServerThatIgnoresExternalChecks(ClusterState state) => state.ServerPods
        .Where(pod => ClusterReader.IsReady(pod) && ExternalChecks.AreEnabledIn(pod))
        .Select(pod => pod.Metadata.Name)
        .Intersect(state.Observed.Consensus?.ServersWithoutRelease ?? [], StringComparer.Ordinal)
        .FirstOrDefault();
}
