using k8s.Models;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Credentials;

/// <summary>All that the plans of the credentials know. They read nothing else.</summary>
internal sealed record ObservedCredentials(ClusterState State, Wanted Wanted, ClusterPlan Plan)
{
    /// <summary>Those of <see cref="SecretNames"/>. Null: that Secret does not exist.</summary>
    public IReadOnlyDictionary<string, V1Secret?> Secrets { get; init; } = new Dictionary<string, V1Secret?>(StringComparer.Ordinal);

    /// <summary>The Secrets that could not be read. That fails only the plans which need them.</summary>
    public IReadOnlyDictionary<string, KubeApiException> Unread { get; init; } =
        new Dictionary<string, KubeApiException>(StringComparer.Ordinal);

    /// <summary>Null unless <see cref="GossipCredentials.NeedOf"/> has asked for it, and the members have responded.</summary>
    public KeyringResponse? Keyring { get; init; }

    public ConsulException? KeyringFailure { get; init; }

    /// <summary>The certificates that all pods present, as <see cref="MountedCertificates.Ids"/>. Null: there are none such.</summary>
    public string? LoadedCertificates { get; init; }

    /// <summary>The pods that present another certificate than the mounted one.</summary>
    public IReadOnlyList<V1Pod> UnloadedPods { get; init; } = [];

    /// <summary>No leader was ever elected, so settings need no staging.</summary>
    public bool IsNew => !State.Observed.IsBootstrapped;

    /// <summary>A running cluster keeps its stage if a security setting fails, and a new one must not start without it.</summary>
    public Workloads AllIfNew => IsNew ? Workloads.All : Workloads.None;

    public IEnumerable<string> SecretNames() =>
        NamesInUse().Where(static name => !string.IsNullOrEmpty(name)).OfType<string>().Distinct(StringComparer.Ordinal);

    private List<string?> NamesInUse()
    {
        ClusterLayout layout = State.Layout;
        ConsulClusterSpec spec = State.Cluster.Spec;
        List<string?> names = [];
        if (spec.Acl.Enabled || layout.Access != AccessStage.Off)
        {
            names.AddRange(layout.AclSecretName, spec.Acl.SecretName);
        }

        if (spec.Gossip.Encryption || layout.Gossip.Stage != GossipStage.Off)
        {
            names.AddRange(layout.Gossip.SecretName, PodGossip.Wanted(State.Cluster).SecretName);
        }

        if (Wanted.Stages.Tls != TlsStage.Off || layout.Tls != TlsStage.Off || State.ServerPods.Any(ClusterReader.HasCertificate))
        {
            names.AddRange(layout.ServerCertificateSecretName, layout.AgentCertificateSecretName);
        }

        if (spec.Tls.Mode == "auto")
        {
            names.AddRange(layout.CaKeySecretName, layout.CaSecretName);
        }
        else if (Wanted.Stages.Tls != TlsStage.Off)
        {
            names.AddRange(spec.Tls.ServerSecretName, spec.Tls.AgentSecretName, spec.Tls.CaCert?.SecretName, spec.Tls.CaKey?.SecretName);
        }

        return names;
    }
}
