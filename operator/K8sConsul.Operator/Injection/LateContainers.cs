using k8s.Models;
using K8sConsul.Entities.Injection;

namespace K8sConsul.Operator.Injection;

/// <summary>
/// Fits in the containers that other webhooks have added to an injected pod; the API server calls this webhook again for them. The patch
/// only adds and moves, so what those webhooks changed in our containers stays. Pure.
/// </summary>
internal static class LateContainers
{
    private const string InitContainers = "/spec/initContainers";

    public static PodPatch PatchOf(V1Pod pod)
    {
        var patch = new PodPatch();
        var annotations = new MeshAnnotations(pod);
        List<V1Container> inits = [.. pod.Spec.InitContainers ?? []];
        int redirect = inits.FindIndex(container => container.Name == ProxyContainers.InitName);
        if (annotations.Text(MeshPod.TransparentAnnotation) != "enabled" || redirect < 0)
        {
            return patch;
        }

        int nativeProxy = inits.FindIndex(container => container.Name == MeshPod.ProxyContainer);
        bool rewritesProbes = annotations.Bool(SidecarOptions.OverwriteProbes) != false;
        string[] added = rewritesProbes ? ForwardProbes(pod, annotations, patch, isNative: nativeProxy >= 0) : [];
        Array.ForEach(added, flag => patch.Set($"{InitContainers}/{redirect}/command/-", flag));
        bool isFirst = redirect == 0;

        // Moves come last, because they change the indexes.
        if (nativeProxy < 0 && redirect < inits.Count - 1)
        {
            // An init container after the redirection would have no network, since the proxy has not started.
            patch.Move($"{InitContainers}/{redirect}", $"{InitContainers}/-");
            isFirst = false;
        }
        else if (nativeProxy > redirect && rewritesProbes && inits.Take(redirect).Any(WaitsForProxy))
        {
            patch.Move($"{InitContainers}/{redirect}", $"{InitContainers}/0");
            patch.Move($"{InitContainers}/{nativeProxy}", $"{InitContainers}/1");
            isFirst = true;
        }

        CniRedirection.Annotate(patch, pod, isFirst ? [.. inits[redirect].Command ?? [], .. added] : null);
        return patch;
    }

    /// <summary>Whether the kubelet starts no further container before a request that the proxy forwards has succeeded.</summary>
    private static bool WaitsForProxy(V1Container container) =>
        container.StartupProbe is { Exec: null } || container.Lifecycle?.PostStart?.HttpGet is not null;

    /// <returns>The flags that the redirection needs for them.</returns>
    private static string[] ForwardProbes(V1Pod pod, MeshAnnotations annotations, PodPatch patch, bool isNative)
    {
        (string Path, V1Container Container)[] all = [.. PodPatch.ContainersOf(pod)];
        IEnumerable<int> upstreams = all.SelectMany(one => one.Container.Env ?? [])
            .Where(variable => variable.Name.EndsWith("_CONNECT_SERVICE_PORT", StringComparison.Ordinal))
            .Select(variable => ushort.TryParse(variable.Value, provider: null, out ushort port) ? (int)port : 0);
        var probes = new ForwardedProbes(pod, patch, [.. annotations.Ports(MeshPod.PortAnnotation), .. upstreams]);
        foreach ((string path, V1Container container) in all.Where(one => one.Container.Name != MeshPod.ProxyContainer))
        {
            probes.Rewrite(path, container, startsBeforeProxy: !isNative && PodPatch.IsInitContainer(path));
        }

        (string proxyPath, V1Container proxy) = all.First(one => one.Container.Name == MeshPod.ProxyContainer);
        probes.Flags.ForEach(flag => patch.Set(proxyPath + "/command/-", flag));
        patch.Insert(proxyPath + "/env", proxy.Env, probes.Variables);
        return [.. probes.Ports.Select(ProxyContainers.ExcludeInbound)];
    }
}
