using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>Runs the trials. A Job gets a pod that has already ended, and the pod goes with its Job.</summary>
internal sealed class JobController(World world)
{
    /// <summary>A quota admits no pod of a Job.</summary>
    public bool IsBlocked { get; set; }

    public void Step()
    {
        foreach (string name in (string[])[World.Servers + "-trial", World.Agents + "-trial"])
        {
            V1Job? job = world.Api.Find(KubeResources.Jobs, name);
            V1Pod? pod = world.Api.Find(KubeResources.Pods, name);
            if (pod is not null && pod.OwnerReferences()[0].Uid != job?.Uid())
            {
                world.Api.Remove(KubeResources.Pods, name);
            }
            else if (job is not null && pod is null && !IsBlocked && world.RefusalOf(job.Spec.Template.Spec) is null)
            {
                world.Api.Put(KubeResources.Pods, PodOf(job));
            }
        }
    }

    private V1Pod PodOf(V1Job job)
    {
        V1PodTemplateSpec template = job.Spec.Template;
        V1Container container = template.Spec.Containers[0];
        var status = new V1ContainerStatus { Name = container.Name, Image = container.Image, State = StateOf(template.Spec) };
        bool fits = !BadTemplates.IsTooLarge(template.Spec);
        return new V1Pod
        {
            Metadata = template.Metadata with { Name = job.Name(), OwnerReferences = [Ownership.ControllerReference(job)] },
            Spec = template.Spec with { NodeName = fits ? "any" : null },
            Status = new() { ContainerStatuses = [status] },
        };
    }

    private V1ContainerState StateOf(V1PodSpec pod)
    {
        string image = pod.Containers[0].Image;
        if (image == BadTemplates.MissingImage)
        {
            return new V1ContainerState { Waiting = new() { Reason = "ErrImagePull" } };
        }

        bool isRefused = world.ConfigurationOf(pod)?.ContainsKey(BadTemplates.UnknownSetting) == true;
        return new V1ContainerState
        {
            Terminated = isRefused ? new() { ExitCode = TrialJob.RefusedExitCode, Message = BadTemplates.UnknownSetting } : new(),
        };
    }
}
