using System.Globalization;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Entities.Injection;

namespace K8sConsul.Operator.Injection;

/// <summary>With a transparent proxy the kubelet cannot reach the application, so each probe and hook gets a port of the proxy.</summary>
internal sealed class ForwardedProbes(PodPatch patch)
{
    private const int FirstPort = 20300;

    /// <summary>Flags of the proxy.</summary>
    public List<string> Flags { get; } = [];

    public IEnumerable<int> Ports => Enumerable.Range(FirstPort, Flags.Count);

    /// <param name="path">The container's JSON pointer.</param>
    public void Rewrite(string path, V1Container container)
    {
        RewriteProbe(path + "/livenessProbe", container.LivenessProbe, container);
        RewriteProbe(path + "/readinessProbe", container.ReadinessProbe, container);
        RewriteProbe(path + "/startupProbe", container.StartupProbe, container);
        RewriteHttp(path + "/lifecycle/postStart", container.Lifecycle?.PostStart?.HttpGet, container);
        RewriteHttp(path + "/lifecycle/preStop", container.Lifecycle?.PreStop?.HttpGet, container);
    }

    private static int PortOf(string? port, V1Container container) =>
        int.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out int number)
            ? number
            : container.Ports?.FirstOrDefault(declared => declared.Name == port)?.ContainerPort
                ?? throw new InjectionException($"a probe uses the port \"{port}\", which the container {container.Name} does not declare");

    private void RewriteProbe(string path, V1Probe? probe, V1Container container)
    {
        RewriteHttp(path, probe?.HttpGet, container);
        if (probe?.Grpc is { } grpc)
        {
            patch.Set(path + "/grpc/port", Forward("grpc", grpc.Port));
        }

        // A TCP probe of the proxy's port would always pass.
        if (probe?.TcpSocket is { Host: null or "" } tcp)
        {
            patch.Set(path + "/tcpSocket", null);
            patch.Set(path + "/httpGet", new JsonObject { ["path"] = "/", ["port"] = Forward("tcp", PortOf(tcp.Port?.Value, container)) });
        }
    }

    private void RewriteHttp(string path, V1HTTPGetAction? http, V1Container container)
    {
        if (http is { Host: null or "" })
        {
            string target = (http.Path ?? "").Split('?')[0];
            string suffix = target.StartsWith('/') ? ":" + target : ":/" + target;
            int port = Forward(http.Scheme == "HTTPS" ? "https" : "http", PortOf(http.Port?.Value, container), suffix);
            patch.Set(path + "/httpGet/port", port);
            patch.Set(path + "/httpGet/scheme", "HTTP");
        }
    }

    private int Forward(string kind, int applicationPort, string suffix = "")
    {
        int port = FirstPort + Flags.Count;
        Flags.Add($"-probe={kind}:{port}:{applicationPort}{suffix}");
        return port;
    }
}
