using System.Security.Cryptography;
using System.Text;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>A server's or an agent's pod: what the API server shows of it, and what really runs.</summary>
internal sealed class SimulatedPod
{
    public SimulatedPod(string name, V1PodTemplateSpec template, DateTime now)
    {
        Revision = RevisionOf(template);
        CreatedAt = now;
        Content = new V1Pod
        {
            Metadata = template.Metadata with
            {
                Name = name,
                Labels = new Dictionary<string, string>(template.Metadata.Labels) { ["controller-revision-hash"] = Revision },
            },
            Spec = template.Spec with { },
            Status = new V1PodStatus { Phase = "Pending", Conditions = [] },
        };
    }

    public V1Pod Content { get; }

    public string Name => Content.Metadata.Name;

    public string Revision { get; }

    public DateTime CreatedAt { get; }

    /// <summary>Of an agent: the only node that it may run on.</summary>
    public SimulatedNode? Target { get; init; }

    /// <summary>Of a server.</summary>
    public SimulatedVolume? Volume { get; init; }

    public DataDirectory EmptyDir { get; } = new();

    /// <summary>Null: it is not scheduled.</summary>
    public SimulatedNode? Node { get; set; }

    /// <summary>When the kubelet next tries to start the container.</summary>
    public DateTime StartsAt { get; set; }

    public int Starts { get; set; }

    public DateTime StartedAt { get; set; }

    /// <summary>How its container has last ended, or null.</summary>
    public V1ContainerStateTerminated? LastEnd { get; set; }

    /// <summary>The value of <see cref="BadTemplates.LateSetting"/> with which it has started, or null.</summary>
    public string? LateFailure { get; set; }

    public DateTime? DeletedAt { get; set; }

    /// <summary>Null: the container does not run.</summary>
    public ConsulProcess? Process { get; set; }

    public bool IsServer => Volume is not null;

    /// <summary>As the API server shows it, which is out of date while the node is silent.</summary>
    public bool IsReady => Content.Status.Conditions.Any(static condition => condition is { Type: "Ready", Status: "True" });

    public DateTime? ReadySince =>
        Content.Status.Conditions.FirstOrDefault(static it => it is { Type: "Ready", Status: "True" })?.LastTransitionTime;

    /// <summary>A deleted pod runs on for as long as it has no kubelet.</summary>
    public bool IsStopping => DeletedAt is not null && Node is { HasKubelet: true };

    public bool Works => IsReady && DeletedAt is null && Process is not null;

    public V1Container Container => PodParts.AgentOf(Content.Spec);

    public static string RevisionOf(V1PodTemplateSpec template) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(KubeJson.Serialize(template))))[..10];

    /// <returns>Whether the condition has changed.</returns>
    public bool SetCondition(string type, bool isTrue, DateTime now, string? reason = null)
    {
        IList<V1PodCondition> conditions = Content.Status.Conditions;
        string status = isTrue ? "True" : "False";
        if (conditions.Any(condition => condition.Type == type && condition.Status == status))
        {
            return false;
        }

        var next = new V1PodCondition { Type = type, Status = status, Reason = isTrue ? null : reason, LastTransitionTime = now };
        Content.Status.Conditions = [.. conditions.Where(condition => condition.Type != type), next];
        return true;
    }
}

/// <summary>A claim and its volume.</summary>
internal sealed class SimulatedVolume(string claim)
{
    public string Claim { get; } = claim;

    public DataDirectory Data { get; } = new();

    public bool IsBound { get; set; }

    /// <summary>Of a local volume: the only node that can mount it.</summary>
    public SimulatedNode? Node { get; set; }
}

/// <summary>What outlasts a process of Consul. A server's identity in Raft is that of its directory.</summary>
internal sealed class DataDirectory
{
    /// <summary>The last write that it has. Zero: it has no Raft state.</summary>
    public long Index { get; set; }

    /// <summary>The ID of the last quorum recovery that has run on it.</summary>
    public string? Recovery { get; set; }

    /// <summary>The primary key is the first. Null: there is no such file.</summary>
    public List<string>? Keyring { get; set; }

    /// <summary>What the init container follow-gossip-key saw last: a key, or "". Null: it has never run.</summary>
    public string? LastKey { get; set; }
}
