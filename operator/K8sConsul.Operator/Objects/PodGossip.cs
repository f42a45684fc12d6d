using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Objects;

/// <summary>A pod's stage of gossip encryption, and the Secret entry with its key.</summary>
public sealed record PodGossip(GossipStage Stage, string SecretName, string SecretKey)
{
    public const string KeyVariable = "GOSSIP_KEY";

    private const string Encrypt = $"\"encrypt\": \"$({KeyVariable})\"";
    private const string AcceptPlain = "\"encrypt_verify_incoming\": false";
    private const string SendPlain = "\"encrypt_verify_outgoing\": false";

    private const string FollowKey = $"""
        set -e
        cd /consul/data
        id=`printf %s "${KeyVariable}" | sha256sum`
        if [ -e gossip-key-id ] && [ "`cat gossip-key-id`" != "$id" ]; then rm -f serf/local.keyring; fi
        echo "$id" > gossip-key-id
        """;

    public V1EnvVar Variable => PodParts.FromSecret(KeyVariable, SecretName, SecretKey, isOptional: Stage == GossipStage.Off);

    /// <summary>Members of the agent's JSON configuration.</summary>
    public IEnumerable<string> Configuration => Stage switch
    {
        GossipStage.Off => [],
        GossipStage.Accept => [Encrypt, AcceptPlain, SendPlain, "\"disable_keyring_file\": true"],
        GossipStage.Send => [Encrypt, AcceptPlain],
        _ => [Encrypt],
    };

    public static PodGossip Wanted(ConsulCluster cluster)
    {
        GossipSpec gossip = cluster.Spec.Gossip;
        GossipStage stage = gossip.Encryption ? GossipStage.On : GossipStage.Off;
        return string.IsNullOrEmpty(gossip.SecretName)
            ? new PodGossip(stage, cluster.Metadata.Name + "-gossip", gossip.SecretKey)
            : new PodGossip(stage, gossip.SecretName, gossip.SecretKey);
    }

    /// <summary>Reads the settings from the environment, so that it also works for the pods of earlier releases.</summary>
    public static PodGossip Of(V1PodSpec pod)
    {
        string configuration = PodParts.LocalConfigurationOf(pod);
        bool Has(string member) => configuration.Contains(member, StringComparison.Ordinal);
        GossipStage stage = !Has(Encrypt) ? GossipStage.Off
            : Has(SendPlain) ? GossipStage.Accept
            : Has(AcceptPlain) ? GossipStage.Send
            : GossipStage.On;
        V1SecretKeySelector? key = PodParts.VariableOf(pod, KeyVariable)?.ValueFrom?.SecretKeyRef;
        return new PodGossip(stage, key?.Name ?? "", key?.Key ?? "");
    }

    /// <summary>Gives a pod the key of another one, if both have encryption turned on.</summary>
    public static V1PodSpec WithKeyOf(V1PodSpec pod, V1PodSpec other)
    {
        PodGossip wanted = Of(other);
        if (wanted.Stage != GossipStage.On || Of(pod).Stage != GossipStage.On)
        {
            return pod;
        }

        V1Container WithKey(V1Container container) =>
            container with { Env = container.Env?.Select(given => given.Name == KeyVariable ? wanted.Variable : given).ToList() };
        return pod with { Containers = [.. pod.Containers.Select(WithKey)], InitContainers = pod.InitContainers?.Select(WithKey).ToList() };
    }

    /// <summary>
    /// For an agent whose data outlives its pods. Its node may have been off while the key changed or encryption was turned off, so the
    /// stored keyring is deleted if the last pod there started with another key. A keyring that was changed only by hand stays.
    /// </summary>
    public V1Container KeyringFollower(V1Container agent) => PodParts.InitContainer("follow-gossip-key", agent, FollowKey) with
    {
        Env = Stage == GossipStage.Off ? null : [Variable],
    };

    /// <summary>An agent prefers its stored keyring to another key or none. Both directions pass the stage that deletes it.</summary>
    public IEnumerable<V1Container> InitContainers(V1Container agent) => Stage == GossipStage.Accept
        ? [PodParts.InitContainer("reset-keyring", agent, "rm -f /consul/data/serf/local.keyring /consul/data/serf/remote.keyring")]
        : [];
}
