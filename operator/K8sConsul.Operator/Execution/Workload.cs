using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Execution;

/// <summary>The servers' StatefulSet or the agents' DaemonSet, as it was observed. Pure.</summary>
/// <param name="Live">Null: it does not exist.</param>
internal abstract record Workload<T>(KubeResource<T> Resource, string Name, T? Live, StoredRollout? Rollout, IReadOnlyList<V1Pod> Pods)
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    /// <summary>The template that all pods are to get. During a rollout, the workload may have the proven one instead.</summary>
    public V1PodTemplateSpec? Template => Rollout?.Next ?? (Live is null ? null : TemplateOf(Live));

    /// <summary>That of <see cref="Template"/>.</summary>
    public string? Hash => Live is null ? null : HashOf(Live);

    public ConfigMaps ConfigMaps => new(Name, new[] { Template, Rollout?.Proven }.OfType<V1PodTemplateSpec>(), Pods);

    /// <summary>Whether Kubernetes stops the outdated pods, and not the operator.</summary>
    public virtual bool IsRolledByKubernetes => false;

    /// <summary>What the pods have, if the operator has deleted the workload to create it again.</summary>
    protected virtual SavedTemplate? Saved => null;

    public abstract V1PodTemplateSpec TemplateOf(T workload);

    /// <summary>Identifies the wanted template of a workload.</summary>
    public abstract string HashOf(T workload);

    /// <summary>The pod that Kubernetes would make of a template, as far as admission policies can tell.</summary>
    public V1Pod PodOf(V1PodTemplateSpec template, string inNamespace) => new()
    {
        Metadata = template.Metadata with
        {
            Name = Name + "-0",
            NamespaceProperty = inNamespace,
            OwnerReferences = Live is null
                ? null
                : [new() { ApiVersion = Resource.ApiVersion, Kind = Resource.Kind, Name = Name, Uid = Live.Uid(), Controller = true }],
        },
        Spec = PodSpecOf(template.Spec),
    };

    /// <summary>What to store with a workload that was rendered from the spec.</summary>
    /// <param name="progress">The plan for the rollout of <see cref="Template"/>. Null: there is none, or it is over.</param>
    /// <param name="first">How the rollout of another template begins. Null: all new pods get it at once.</param>
    /// <param name="isEstablished">Whether <see cref="Template"/> works, and so is the one to fall back to.</param>
    public StoredRollout? RolloutOf(T wanted, Rollout? progress, Rollout? first, bool isEstablished)
    {
        string hash = HashOf(wanted);
        if (hash == Hash)
        {
            // A change that was set back is wanted again.
            progress = progress is { IsSetBack: true } ? first : progress;
            return progress is null ? null : Rollout! with { Progress = progress, Next = TemplateOf(wanted) };
        }

        if (first is null || hash == Rollout?.ProvenHash)
        {
            return null;
        }

        if (Live is null)
        {
            return Saved is { } saved && saved.Hash != hash ? Begin(first, saved.Hash, saved.Template, wanted) : null;
        }

        if (isEstablished)
        {
            return Begin(first, Hash!, Template!, wanted);
        }

        return progress is null ? null : Begin(first, Rollout!.ProvenHash, Rollout.Proven, wanted);
    }

    /// <summary>Whether Kubernetes stops pods by itself if this is written, because the user has set a change back.</summary>
    public virtual bool RollsBackTo(T wanted) => false;

    /// <summary>The workload to apply.</summary>
    /// <param name="basis">It was rendered from the spec, or it is the live one.</param>
    /// <param name="next">The template that all pods are to get.</param>
    public DesiredObject<T> Build(T basis, V1PodTemplateSpec next, StoredRollout? rollout)
    {
        V1ObjectMeta given = basis.Metadata;
        var annotations = given.Annotations
            .Where(static pair => pair.Key.StartsWith(OperatorIdentity.AnnotationPrefix, StringComparison.Ordinal))
            .Where(static pair => !StoredRollout.IsOwnAnnotation(pair.Key))
            .ToDictionary(StringComparer.Ordinal);
        rollout?.AddTo(annotations);
        T built = With(basis, rollout?.Offered ?? next, rollout?.Progress);
        built.Metadata = new V1ObjectMeta
        {
            Name = given.Name,
            NamespaceProperty = given.NamespaceProperty,
            Labels = given.Labels,
            Annotations = annotations,
            OwnerReferences = given.OwnerReferences,
        };
        return new DesiredObject<T>(Resource, built);
    }

    protected virtual V1PodSpec PodSpecOf(V1PodSpec template) => template;

    /// <param name="pod">That of the proven template, with the gossip key of the change.</param>
    protected virtual V1PodTemplateSpec WithKey(V1PodTemplateSpec proven, V1PodSpec pod) => proven with { Spec = pod };

    /// <summary>A new object with only the fields of the spec that the operator manages.</summary>
    protected abstract T With(T basis, V1PodTemplateSpec template, Rollout? progress);

    /// <summary>Members change their gossip key before the template does, so a pod with the former key could not join.</summary>
    private StoredRollout Begin(Rollout first, string provenHash, V1PodTemplateSpec proven, T wanted)
    {
        V1PodTemplateSpec next = TemplateOf(wanted);
        V1PodTemplateSpec fallback = WithKey(WithoutRestart(proven), PodGossip.WithKeyOf(proven.Spec, next.Spec));
        return new StoredRollout(first, provenHash, fallback, next);
    }

    /// <summary>The annotation of <c>kubectl rollout restart</c> stays the user's. To apply it would undo their next restart.</summary>
    private static V1PodTemplateSpec WithoutRestart(V1PodTemplateSpec template)
    {
        Dictionary<string, string>? annotations = template.Metadata.Annotations?.ToDictionary(StringComparer.Ordinal);
        annotations?.Remove("kubectl.kubernetes.io/restartedAt");
        return template with { Metadata = template.Metadata with { Annotations = annotations } };
    }
}

internal sealed record ServerWorkload(ClusterState State) : Workload<V1StatefulSet>(
    KubeResources.StatefulSets, State.Layout.ServersName, State.Servers, State.StoredServerRollout, State.ServerPods)
{
    private const string FallbackAnnotation = "k8sconsul.io/fallback";

    protected override SavedTemplate? Saved => State.SavedServerTemplate;

    public override V1PodTemplateSpec TemplateOf(V1StatefulSet workload) => workload.Spec.Template;

    public override string HashOf(V1StatefulSet workload) => workload.Metadata.Annotation(Recovery.BaseTemplateAnnotation) ?? "";

    protected override V1PodSpec PodSpecOf(V1PodSpec template) => template with
    {
        Volumes =
        [
            new V1Volume { Name = "data", PersistentVolumeClaim = new() { ClaimName = State.Layout.ClaimName(0) } },
            .. (template.Volumes ?? []).Where(static volume => volume.Name != "data"),
        ],
    };

    /// <summary>If only the key changes, an evicted server would otherwise seem to have the change, and be taken back for ever.</summary>
    protected override V1PodTemplateSpec WithKey(V1PodTemplateSpec proven, V1PodSpec pod)
    {
        if (PodGossip.Of(pod) == PodGossip.Of(proven.Spec))
        {
            return proven;
        }

        Dictionary<string, string> annotations = proven.Metadata.Annotations.ToDictionary(StringComparer.Ordinal);
        annotations[FallbackAnnotation] = "true";
        return new V1PodTemplateSpec { Metadata = proven.Metadata with { Annotations = annotations }, Spec = pod };
    }

    protected override V1StatefulSet With(V1StatefulSet basis, V1PodTemplateSpec template, Rollout? progress) =>
        new() { Spec = ServerObjects.Spec(State.Layout, template, basis.Spec.Replicas, Live ?? basis) };
}

internal sealed record AgentWorkload(ClusterState State)
    : Workload<V1DaemonSet>(KubeResources.DaemonSets, State.Layout.AgentsName, State.Agents, State.StoredAgentRollout, State.AgentPods)
{
    public override bool IsRolledByKubernetes => Live is { } live && AgentObservation.MaxUnavailableOf(live) > 0;

    public override V1PodTemplateSpec TemplateOf(V1DaemonSet workload) => workload.Spec.Template;

    public override string HashOf(V1DaemonSet workload) => FittedResources.TemplateHashOf(workload.Metadata);

    public override bool RollsBackTo(V1DaemonSet wanted)
    {
        if (Rollout is null || Rollout.ProvenHash != HashOf(wanted))
        {
            return false;
        }

        // While it is paused, agents keep a change that the DaemonSet no longer has. Just after a write, nobody knows which.
        bool mayHaveOutdatedPod = State.AgentRollout.Outdated > 0 || Live!.Status?.ObservedGeneration != Live.Generation();
        return Rollout.Progress.Reach != Reach.None || (Rollout.Progress.IsPaused && mayHaveOutdatedPod);
    }

    protected override V1DaemonSet With(V1DaemonSet basis, V1PodTemplateSpec template, Rollout? progress) =>
        new() { Spec = AgentObjects.Spec(State.Layout, template, basis, progress) };
}
