using k8s.Models;

namespace K8sConsul.Operator.Objects;

/// <summary>How servers that lost their quorum start anew: one keeps its data and is the only voter, the others are emptied and join it.</summary>
/// <param name="Id">Done once on each volume: a file there remembers it, so that later restarts of a pod change nothing.</param>
/// <param name="Survivor">The pod whose data goes on.</param>
public sealed record Recovery(string Id, string Survivor)
{
    /// <summary>On the ConsulCluster, with its uid as the value: the user gives up the servers that cannot come back.</summary>
    public const string ConsentAnnotation = "k8sconsul.io/recover-quorum";

    /// <summary>
    /// The hash of the pod template without the recovery, on the StatefulSet and on recovered pods. A pod with the StatefulSet's hash is
    /// not restarted when the init container leaves the template.
    /// </summary>
    public const string BaseTemplateAnnotation = "k8sconsul.io/base-template";

    public const string TemplateAnnotation = "k8sconsul.io/recovery";

    /// <summary>Consul's own way: a server that finds raft/peers.json takes it as the configuration. What others held is kept beside.</summary>
    private const string Script = """
        set -e
        cd /consul/data
        if [ -e "recovered-$RECOVERY_ID" ]; then exit 0; fi
        if [ "$POD_NAME" = "$RECOVERY_SURVIVOR" ]; then
          case "$POD_IP" in *:*) host="[$POD_IP]" ;; *) host=$POD_IP ;; esac
          if [ -d raft ]; then
            printf '[{"id": "%s", "address": "%s:8300", "non_voter": false}]\n' "$(cat node-id)" "$host" > raft/peers.json
          fi
        elif [ -d raft ]; then
          mv raft "raft-before-$RECOVERY_ID"
        fi
        touch "recovered-$RECOVERY_ID"
        """;

    public static Recovery? Of(V1ObjectMeta? podOrTemplate) =>
        podOrTemplate?.Annotation(TemplateAnnotation)?.Split(' ') is [var id, var survivor] ? new Recovery(id, survivor) : null;

    /// <summary>Whether a pod differs from the template only by a finished recovery.</summary>
    public static bool IsOnlyDifference(V1Pod pod, V1StatefulSet servers) =>
        Of(servers.Spec.Template.Metadata) is null
        && pod.Metadata.Annotation(BaseTemplateAnnotation) is { } hash && hash == servers.Metadata.Annotation(BaseTemplateAnnotation);

    public void AddTo(V1PodTemplateSpec template, string baseHash)
    {
        template.Metadata.Annotations[TemplateAnnotation] = $"{Id} {Survivor}";
        template.Metadata.Annotations[BaseTemplateAnnotation] = baseHash;
        template.Spec.InitContainers.Add(PodParts.InitContainer("recover", PodParts.AgentOf(template.Spec), Script) with
        {
            Env =
            [
                PodParts.FromField("POD_IP", "status.podIP"),
                PodParts.FromField("POD_NAME", "metadata.name"),
                PodParts.Variable("RECOVERY_ID", Id),
                PodParts.Variable("RECOVERY_SURVIVOR", Survivor),
            ],
        });
    }
}
