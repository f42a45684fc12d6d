using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>Starts and stops containers, and reports their state. For a silent node, it does what the node controller does.</summary>
internal sealed class Kubelets(World world)
{
    private static readonly TimeSpan _nodeMonitorGracePeriod = TimeSpan.FromSeconds(50);
    private static readonly TimeSpan _defaultToleration = TimeSpan.FromSeconds(300);
    private static readonly TimeSpan _shutdownDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _backOff = TimeSpan.FromSeconds(30);

    private int _addresses;

    public void Step()
    {
        foreach (SimulatedNode node in world.Nodes)
        {
            node.IsUnreachable = world.Now - node.SilentSince >= _nodeMonitorGracePeriod;
        }

        foreach (SimulatedPod pod in world.Pods.ToList())
        {
            if (pod.Node is { HasKubelet: true })
            {
                Run(pod);
            }
            else if (pod.Node is { IsUnreachable: true })
            {
                Abandon(pod);
            }
        }
    }

    /// <summary>Runs the readiness probes.</summary>
    public void Probe()
    {
        foreach (SimulatedPod pod in world.Pods.Where(static pod => pod is { Node.HasKubelet: true, Content.Status.StartTime: not null }))
        {
            bool isReady = pod is { DeletedAt: null, Process: { } process } && world.Consul.IsReady(process);
            bool wasReady = pod.IsReady;
            bool hasChanged = pod.SetCondition("ContainersReady", isReady, world.Now, "ContainersNotReady");
            if (pod.SetCondition("Ready", isReady, world.Now, "ContainersNotReady") || hasChanged)
            {
                pod.Content.Status.ContainerStatuses[0].Ready = isReady;
                world.Publish(pod);
            }

            pod.Node!.IsSuspect &= pod.IsServer || !isReady;
            if (isReady != wasReady && pod.DeletedAt is null)
            {
                world.Log($"{pod.Name} is {(isReady ? "ready" : "not ready")}");
            }
        }
    }

    private void Run(SimulatedPod pod)
    {
        if (pod.DeletedAt is { } deleted)
        {
            if (pod.Process is null || world.Now - deleted >= _shutdownDelay)
            {
                world.Remove(pod);
            }
        }
        else if (pod is { IsServer: true, Process: not null, Container.Image: BadTemplates.LeakingImage }
            && world.Now - pod.StartedAt >= BadTemplates.LeakTime)
        {
            Crash(pod, "OOMKilled");
        }
        else if (pod is { Process: not null } and ({ LateFailure: "always" } or { LateFailure: "once", LastEnd: null })
            && world.Now - pod.StartedAt >= BadTemplates.LeakTime)
        {
            Crash(pod, "Completed", exitCode: 0);
        }
        else if (pod.Process is { } process)
        {
            // The kubelet updates a mounted Secret at its next sync of the pod.
            if (process.Certificate is not null && world.Random.Next(3) == 0)
            {
                process.MountedCertificate = CertificateOf(pod) ?? process.MountedCertificate;
            }
        }
        else if (world.Now >= pod.StartsAt)
        {
            pod.StartsAt = world.Now + _backOff;
            Start(pod);
        }
        else if (pod.Content.Status.ContainerStatuses is null or [{ State.Running: not null }])
        {
            Report(pod, new V1ContainerState { Waiting = new() { Reason = "ContainerCreating" } });
        }
    }

    private void Abandon(SimulatedPod pod)
    {
        if (pod.IsReady)
        {
            pod.SetCondition("Ready", isTrue: false, world.Now);
            world.Publish(pod);
        }

        if (pod.IsServer && world.Now - pod.Node!.SilentSince >= _nodeMonitorGracePeriod + _defaultToleration)
        {
            world.Delete(pod, "the taint of its node");
        }
    }

    /// <summary>A container reads the present ConfigMap and Secrets at each start, however old its pod is.</summary>
    private void Start(SimulatedPod pod)
    {
        if (world.ConfigurationOf(pod.Content.Spec) is not { } file || (file.ContainsKey("cert_file") && CertificateOf(pod) is null))
        {
            // A pod whose ConfigMap a user has deleted looks like one whose node cannot mount volumes.
            pod.Node!.IsSuspect |= world.HadMistake && !pod.IsServer && world.ConfigurationOf(pod.Content.Spec) is null;
            Fail(pod, "ContainerCreating");
            return;
        }

        JsonObject? secrets = SecretConfigurationOf(pod);
        TlsFiles? certificate = file.ContainsKey("cert_file") ? CertificateOf(pod) : null;
        bool exits = file.ContainsKey(BadTemplates.UnknownSetting);
        if (pod.Container.Image == BadTemplates.MissingImage)
        {
            Fail(pod, "ImagePullBackOff");
        }
        else if (secrets is null)
        {
            Fail(pod, "CreateContainerConfigError");
        }
        else if (exits || pod.Container.Image == BadTemplates.CrashingImage)
        {
            pod.Starts++;
            Crash(pod, "Error");
        }
        else
        {
            pod.Starts++;
            pod.StartedAt = world.Now;
            pod.LateFailure = (string?)file[BadTemplates.LateSetting];
            pod.Process = new ConsulProcess(pod, DataOf(pod), file, secrets, certificate);
            pod.Content.Status.PodIP = $"10.0.{++_addresses / 256}.{_addresses % 256}";
            world.Log($"{pod.Name} starts on {pod.Node!.Name}: {pod.Process}");
            Report(pod, new V1ContainerState { Running = new() { StartedAt = world.Now } });
        }
    }

    public void Crash(SimulatedPod pod, string reason, int exitCode = 1)
    {
        pod.Process = null;
        pod.StartsAt = world.Now + _backOff;
        pod.LastEnd = new V1ContainerStateTerminated { ExitCode = exitCode, Reason = reason, FinishedAt = world.Now };
        Fail(pod, "CrashLoopBackOff");
    }

    private void Fail(SimulatedPod pod, string reason)
    {
        if (pod.Content.Status.ContainerStatuses?[0].State.Waiting?.Reason != reason)
        {
            world.Log($"{pod.Name} does not start: {reason}");
            Report(pod, new V1ContainerState { Waiting = new() { Reason = reason } });
        }
    }

    private void Report(SimulatedPod pod, V1ContainerState state)
    {
        V1Container container = pod.Container;
        pod.Content.Status.Phase = pod.Starts > 0 ? "Running" : "Pending";
        pod.Content.Status.StartTime ??= world.Now;
        pod.Content.Status.ContainerStatuses =
            [new() { Name = container.Name, Image = container.Image, State = state, RestartCount = Math.Max(0, pod.Starts - 1) }];

        // A container that has restarted without a crash has lost its node's power, and the runtime has not seen its end.
        V1ContainerStateTerminated? unseen = pod.Starts > 1 ? new() { ExitCode = 255, Reason = "Unknown" } : null;
        pod.Content.Status.ContainerStatuses[0].LastState = new V1ContainerState { Terminated = pod.LastEnd ?? unseen };
        pod.SetCondition("ContainersReady", isTrue: false, world.Now, "ContainersNotReady");
        pod.SetCondition("Ready", isTrue: false, world.Now, "ContainersNotReady");
        world.Publish(pod);
    }

    /// <summary>The data directory, after the init containers have run.</summary>
    private DataDirectory DataOf(SimulatedPod pod)
    {
        V1PodSpec spec = pod.Content.Spec;
        bool hasHostPath = spec.Volumes.Any(static volume => volume is { Name: "data", HostPath: not null });
        DataDirectory data = pod.Volume?.Data ?? (hasHostPath ? pod.Node!.HostPath : pod.EmptyDir);
        if (spec.InitContainers?.Any(static container => container.Name == "reset-keyring") == true)
        {
            data.Keyring = null;
        }

        if (spec.InitContainers?.FirstOrDefault(static container => container.Name == "follow-gossip-key") is { } follower)
        {
            string key = follower.Env?[0].ValueFrom.SecretKeyRef is { } source ? world.SecretEntry(source.Name, source.Key)! : "";
            data.Keyring = (data.LastKey ?? key) == key ? data.Keyring : null;
            data.LastKey = key;
        }

        if (Recovery.Of(pod.Content.Metadata) is { } recovery && data.Recovery != recovery.Id)
        {
            data.Recovery = recovery.Id;
            world.Consul.Recover(pod.Name, data, isSurvivor: recovery.Survivor == pod.Name);
        }

        return data;
    }

    /// <returns>The configuration in the environment. Null: a Secret that it needs is missing.</returns>
    private JsonObject? SecretConfigurationOf(SimulatedPod pod)
    {
        string text = pod.Container.Env.FirstOrDefault(static variable => variable.Name == "CONSUL_LOCAL_CONFIG")?.Value ?? "{}";
        foreach (V1EnvVar variable in pod.Container.Env.Where(static variable => variable.ValueFrom?.SecretKeyRef is not null))
        {
            V1SecretKeySelector source = variable.ValueFrom.SecretKeyRef;
            if (world.SecretEntry(source.Name, source.Key) is { } value)
            {
                text = text.Replace($"$({variable.Name})", value, StringComparison.Ordinal);
            }
            else if (source.Optional != true)
            {
                return null;
            }
        }

        return JsonNode.Parse(text)!.AsObject();
    }

    private TlsFiles? CertificateOf(SimulatedPod pod) =>
        pod.Content.Spec.Volumes.FirstOrDefault(static volume => volume.Name == "tls") is { } mounted
            ? world.CertificateIn(mounted.Secret.SecretName)
            : null;
}
