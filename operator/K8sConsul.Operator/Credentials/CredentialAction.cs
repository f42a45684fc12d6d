using k8s.Models;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Credentials;

/// <summary>One thing that a <see cref="CredentialPlan"/> asks for. It is carried out only if all earlier ones have succeeded.</summary>
internal abstract record CredentialAction;

internal sealed record CreateSecret(V1Secret Secret) : CredentialAction;

/// <summary>Changes all entries at once, unless someone else has changed the Secret since it was observed.</summary>
/// <param name="Entries">A null value removes an entry.</param>
internal sealed record UpdateSecret(string Name, (string Name, string? Value)[] Entries) : CredentialAction;

/// <summary>Creates or replaces a Secret that pods mount.</summary>
internal sealed record ApplySecret(V1Secret Secret) : CredentialAction;

/// <summary>Keeps Argo CD from pruning a Secret that an earlier release has created.</summary>
internal sealed record RetainSecret(string Name) : CredentialAction;

/// <summary>Keeps the Secret from which applications read the CAs to trust.</summary>
internal sealed record PublishCas(string Bundle) : CredentialAction;

/// <summary>Replaces agents whose credentials can no longer be changed while they run.</summary>
internal sealed record StopAgents(IReadOnlyList<V1Pod> Pods) : CredentialAction
{
    /// <summary>A later step stops them too, so a failure gives only a warning.</summary>
    public bool IsRepeated { get; init; }
}

/// <summary>Tells pods to read their certificates again.</summary>
internal sealed record ReloadPods(IReadOnlyList<V1Pod> Pods, string? TrustedCas) : CredentialAction;

/// <param name="Step"><see cref="GossipStep.Install"/>, <see cref="GossipStep.Use"/> or <see cref="GossipStep.Remove"/>.</param>
internal sealed record ChangeKeyring(GossipStep Step, string Key) : CredentialAction;

internal sealed record EnsureManagementToken(string Token) : CredentialAction;

/// <summary>Creates the tokens of the cluster's own Secret in Consul.</summary>
internal sealed record EnsureTokens : CredentialAction;

/// <summary>Removes the annotation whose request has been accepted.</summary>
internal sealed record RemoveRequest(string Annotation) : CredentialAction;

/// <summary>Changes what the pod templates are rendered from, once the credentials for that exist.</summary>
internal sealed record AdvanceLayout(Func<ClusterLayout, ClusterLayout> Change) : CredentialAction;

internal sealed record RecordEvent(string Reason, string Message) : CredentialAction;

/// <param name="Id">Null: the cluster has no key.</param>
internal sealed record ReportGossipKey(string? Id) : CredentialAction;

internal sealed record ReportExpiry(DateTime Certificates, DateTime Ca) : CredentialAction;
