using System.Globalization;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Injection;

/// <summary>With a transparent proxy the kubelet cannot reach the application, so each probe and hook gets a port of the proxy.</summary>
/// <param name="reserved">Ports that are in use besides those that the pod declares or probes.</param>
internal sealed class ForwardedProbes(V1Pod pod, PodPatch patch, IEnumerable<int> reserved)
{
    private const int FirstPort = 20300;
    private const string FlagPrefix = "-probe=";

    /// <summary>The ports of an earlier call of the webhook. A probe that uses one is forwarded already.</summary>
    private readonly HashSet<int> _forwarded = [.. ForwardedPortsOf(pod)];

    private readonly HashSet<int> _taken = [.. reserved, .. ForwardedPortsOf(pod), .. MeshPod.ContainersOf(pod).SelectMany(PortsOf)];

    /// <summary>Flags of the proxy, escaped for a container's command.</summary>
    public List<string> Flags { get; } = [];

    /// <summary>Variables of the proxy, with the whole request of each HTTP probe. Unlike flags, they are harmless to older images.</summary>
    public List<V1EnvVar> Variables { get; } = [];

    public List<int> Ports { get; } = [];

    /// <param name="path">The container's JSON pointer.</param>
    /// <param name="startsBeforeProxy">Its startup probe and its postStart hook run before the proxy and the redirection exist.</param>
    public void Rewrite(string path, V1Container container, bool startsBeforeProxy)
    {
        RewriteProbe(path + "/livenessProbe", container.LivenessProbe, container);
        RewriteProbe(path + "/readinessProbe", container.ReadinessProbe, container);
        if (!startsBeforeProxy)
        {
            RewriteProbe(path + "/startupProbe", container.StartupProbe, container);
            RewriteHttp(path + "/lifecycle/postStart", container.Lifecycle?.PostStart?.HttpGet, container, isHook: true);
        }

        RewriteHttp(path + "/lifecycle/preStop", container.Lifecycle?.PreStop?.HttpGet, container, isHook: true);
    }

    private static IEnumerable<int> ForwardedPortsOf(V1Pod pod) => MeshPod.ContainersOf(pod)
        .Where(container => container.Name == MeshPod.ProxyContainer)
        .SelectMany(proxy => proxy.Command ?? [])
        .Where(flag => flag.StartsWith(FlagPrefix, StringComparison.Ordinal))
        .Select(flag => NumberOf(flag.Split(':').ElementAtOrDefault(1)))
        .OfType<int>();

    private static IEnumerable<int> PortsOf(V1Container container)
    {
        V1Probe?[] probes = [container.LivenessProbe, container.ReadinessProbe, container.StartupProbe];
        V1LifecycleHandler?[] hooks = [container.Lifecycle?.PostStart, container.Lifecycle?.PreStop];
        return probes.Select(probe => probe?.Grpc?.Port ?? NumberOf((probe?.HttpGet?.Port ?? probe?.TcpSocket?.Port)?.Value))
            .Concat(hooks.Select(hook => NumberOf(hook?.HttpGet?.Port?.Value)))
            .OfType<int>()
            .Concat((container.Ports ?? []).Select(port => port.ContainerPort));
    }

    private static int? NumberOf(string? text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? number : null;

    /// <returns>Null if it is forwarded already, or if the container has no such name: the kubelet then never runs the probe.</returns>
    private int? PortToForward(string? port, V1Container container)
    {
        int? number = NumberOf(port) ?? container.Ports?.FirstOrDefault(declared => declared.Name == port)?.ContainerPort;
        return number is { } known && !_forwarded.Contains(known) ? number : null;
    }

    private void RewriteProbe(string path, V1Probe? probe, V1Container container)
    {
        RewriteHttp(path, probe?.HttpGet, container, isHook: false);
        if (probe?.Grpc is { } grpc && !_forwarded.Contains(grpc.Port))
        {
            patch.Set(path + "/grpc/port", Forward("grpc", grpc.Port));
        }

        // A TCP probe of the proxy's port would always pass.
        if (probe?.TcpSocket is { Host: null or "" } tcp && PortToForward(tcp.Port?.Value, container) is { } port)
        {
            patch.Set(path + "/tcpSocket", null);
            patch.Set(path + "/httpGet", new JsonObject { ["path"] = "/", ["port"] = Forward("tcp", port) });
        }
    }

    private void RewriteHttp(string path, V1HTTPGetAction? http, V1Container container, bool isHook)
    {
        if (http is not { Host: null or "" } || PortToForward(http.Port?.Value, container) is not { } applicationPort)
        {
            return;
        }

        string target = ProbeTarget.Of(http.Path);
        int port = Forward(http.Scheme == "HTTPS" ? "https" : "http", applicationPort, ":" + target.Split('?')[0]);
        patch.Set(path + "/httpGet/port", port);
        patch.Set(path + "/httpGet/scheme", "HTTP");
        var request = new JsonObject
        {
            ["target"] = target,
            ["headers"] = new JsonArray([.. (http.HttpHeaders ?? []).Select(header => new JsonArray(header.Name, header.Value ?? ""))]),
            ["hook"] = isHook,
        };
        Variables.Add(PodParts.Variable($"K8SCONSUL_PROBE_{port}", PodParts.Literal(request.ToJsonString())));
    }

    private int Forward(string kind, int applicationPort, string suffix = "")
    {
        int port = FirstPort;
        while (port == MeshPod.AdminPort || !_taken.Add(port))
        {
            port++;
        }

        Ports.Add(port);
        Flags.Add(PodParts.Literal($"{FlagPrefix}{kind}:{port}:{applicationPort}{suffix}"));
        return port;
    }
}
