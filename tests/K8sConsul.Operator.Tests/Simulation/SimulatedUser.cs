using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Planning;
using K8sConsul.Operator.Tests.Reconciliation;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>Deletes, scales and edits the cluster's objects, and repairs the cluster only as its status advises.</summary>
internal sealed class SimulatedUser(World world)
{
    private const string GiveUpClaim = "and only then delete its pod";
    private const string Replace = "k8sconsul.io/replace-server=";
    private const string AddServers = "set servers.replicas to 3";

    /// <summary>A message that passes by itself is no advice.</summary>
    private static readonly TimeSpan _readingTime = TimeSpan.FromMinutes(3);

    private string _message = "";
    private string _subject = "";
    private DateTime _subjectSince;

    public void MakeMistake()
    {
        world.HadMistake = true;
        PickMistake()();
    }

    public void DeleteClaim(SimulatedVolume volume)
    {
        world.Log($"USER: deletes {volume.Claim}");
        var patch = new JsonObject { ["metadata"] = new JsonObject { ["deletionTimestamp"] = world.Now } };
        world.Api.Patch(KubeResources.PersistentVolumeClaims, volume.Claim, patch);
    }

    public void Destroy(SimulatedPod server)
    {
        WithAny([.. world.Volumes.Where(volume => volume == server.Volume)], DeleteClaim);
        world.Delete(server, "USER");
    }

    public void Scale(int replicas) => Edit(KubeResources.StatefulSets, World.Servers, $"replicas: {replicas}");

    public void Delete<T>(KubeResource<T> kind, string name)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        world.Log($"USER: deletes the {kind.Kind} {name}");
        world.HasLostAuthority |= name == "consul-ca-key";
        world.Api.Remove(kind, name);
    }

    /// <summary>This user has no copy of any Secret, and knows only which nodes will return.</summary>
    public void FollowAdvice()
    {
        _message = world.Cluster.Status?.Message ?? "";

        // While a server crashes again and again, the advice for its claim changes back and forth, and so does the rest.
        string subject = Says("because its claim is being deleted") ? "a deleted claim" : _message;
        if (Says(Replace) && world.ServerPods.Any(KeepsCrashing))
        {
            subject = Replace;
        }

        if (subject != _subject)
        {
            _subject = subject;
            _subjectSince = world.Now;
        }

        if (world.Now - _subjectSince < _readingTime)
        {
            return;
        }

        _subjectSince = world.Now;
        if (!ReplacesServer() && world.Nodes.TrueForAll(static node => node.IsHealthy || node.IsVirtual))
        {
            Repair();
        }
    }

    private Action PickMistake() => Pick<Action>(
        () => WithAny([.. world.Pods], pod => world.Delete(pod, "USER")),
        () => WithAny([.. world.Volumes], DeleteClaim),
        () => world.Volumes.ForEach(DeleteClaim),
        () => WithAny([.. world.ServerPods], Destroy),
        () => WithAny(world.Api.NamesOf(KubeResources.Secrets), name => Delete(KubeResources.Secrets, name)),
        () => Array.ForEach(world.Api.NamesOf(KubeResources.Secrets), name => Delete(KubeResources.Secrets, name)),
        () => WithAny(world.Api.NamesOf(KubeResources.ConfigMaps), name => Delete(KubeResources.ConfigMaps, name)),
        () => WithAny(world.Api.NamesOf(KubeResources.Jobs), name => Delete(KubeResources.Jobs, name)),
        () => DeleteWorkload(KubeResources.StatefulSets, World.Servers, Pick(true, false) ? [.. world.ServerPods] : []),
        () => DeleteWorkload(KubeResources.DaemonSets, World.Agents, [.. world.AgentPods]),
        () => Scale(Pick(0, 0, 1, 2, 6)),
        () => Edit(KubeResources.StatefulSets, World.Servers, "template: {spec: {terminationGracePeriodSeconds: 10}}"),
        () => Edit(KubeResources.DaemonSets, World.Agents, "template: {spec: {terminationGracePeriodSeconds: 10}}"),
        () => world.Change("servers: {storage: {retention: Delete}}"),
        () => world.Change($"hibernated: {(world.Cluster.Spec.Hibernated == true ? "null" : "true")}"));

    /// <summary>Replaces a server unless its volume is on a node that will return.</summary>
    private bool ReplacesServer()
    {
        if (_message.Split(Replace) is not [_, var advice]
            || world.ServerPods.FirstOrDefault(pod => advice.StartsWith(pod.Name + ":", StringComparison.Ordinal)) is not { } server
            || !(world.IsLost(server.Volume!) || server.Process is not null))
        {
            return false;
        }

        world.Annotate("replace-server", advice.Split(' ', '.', ';')[0]);
        return world.Cluster.Status!.Leader is not null;
    }

    private void Repair()
    {
        if (Says("spec.hibernated is true"))
        {
            world.Change("hibernated: null");
        }
        else if (Says(AddServers) && world.Cluster.Spec.Servers.Replicas < 3)
        {
            world.Change("servers: {replicas: 3}");
        }
        else if (Says(GiveUpClaim))
        {
            world.Delete(world.ServerPods.First(pod => Says(pod.Volume!.Claim)), "USER");
        }
        else if (Says("set tls.mode back"))
        {
            world.Change("tls: {mode: auto}");
        }
        else if (Says("spec.hibernated"))
        {
            world.Change("hibernated: true");
        }
        else if (Says("k8sconsul.io/recover-quorum"))
        {
            world.Annotate("recover-quorum", world.Cluster.Uid());
        }
        else if (Says(ServerRollout.RetryAnnotation) && (world.HadMistake || BlamesUnseenOutage()))
        {
            // Otherwise, a good change is never given up.
            world.Annotate("retry-rollout", "now");
            world.Nodes.ForEach(static node => node.HadUnseenOutage = false);
        }
        else if (Says("apply it again"))
        {
            bool hasData =
                world.Volumes.Exists(volume => volume.Data.Index >= Math.Max(1, world.Consul.Acknowledged) && !world.IsLost(volume));
            world.Require(!hasData, "the status advises a restore, although a volume has all data");
            world.Recreate(keepsVolumes: false);
        }
    }

    private static bool KeepsCrashing(SimulatedPod pod) =>
        pod.LastEnd is not null && (pod.LateFailure == "always" || pod.Container.Image == BadTemplates.LeakingImage);

    /// <summary>Once its node is back, nothing tells a canary that has stopped with it from one that the change has cut off.</summary>
    private bool BlamesUnseenOutage() => world.Nodes.Exists(node => node.HadUnseenOutage && Says($"on {node.Name} has failed in gossip"));

    private bool Says(string advice) => _message.Contains(advice, StringComparison.Ordinal);

    private void DeleteWorkload<T>(KubeResource<T> kind, string name, List<SimulatedPod> pods)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        Delete(kind, name);
        pods.ForEach(pod => world.Delete(pod, "the garbage collector"));
    }

    private void Edit<T>(KubeResource<T> kind, string name, string spec)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        if (world.Api.Find(kind, name) is not null)
        {
            world.Log($"USER: edits {name}: {spec}");
            world.Api.Patch(kind, name, Yaml.ToJson($"spec: {{{spec}}}"));
        }
    }

    private void WithAny<T>(T[] choices, Action<T> act)
    {
        if (choices.Length > 0)
        {
            act(Pick(choices));
        }
    }

    private T Pick<T>(params T[] choices) => choices[world.Random.Next(choices.Length)];
}
