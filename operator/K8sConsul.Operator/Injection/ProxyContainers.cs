using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Injection;

/// <summary>The containers and the volume that a pod gets. Only an init container that redirects traffic has privileges.</summary>
internal sealed class ProxyContainers(InjectionContext context, MeshPod mesh, SidecarOptions options, ForwardedProbes probes)
{
    public const string InitName = "consul-connect-inject-init";
    public const int ProxyUser = 5995;
    public const int OutboundPort = 15001;

    /// <summary>How long one startup probe waits for the proxy. A start that takes longer causes a Warning with the reason.</summary>
    private const int StartupWaitSeconds = 30;

    private readonly AgentConnection _agent = new(context.Layout, context.AgentIp);

    /// <summary>The proxy's ports that take connections without mutual TLS.</summary>
    public IEnumerable<int> PlainPorts =>
        probes.Ports.Concat(options.Metrics.Endpoint is { } metrics ? [metrics.Port] : []).Append(MeshPod.AdminPort);

    private ConsulClusterSpec Spec => context.Layout.Cluster.Spec;

    public static string ExcludeInbound(int port) => $"-exclude-inbound-port={port}";

    public static V1Probe ReadinessProbe() =>
        new() { HttpGet = new V1HTTPGetAction { Path = "/ready", Port = MeshPod.AdminPort }, PeriodSeconds = 5, TimeoutSeconds = 5 };

    public V1Volume Volume() => _agent.Volume();

    public V1Container Proxy()
    {
        // The kubelet starts the next container when this hook returns. After the timeout the application starts without its proxy.
        string wait =
            $"for _ in `seq {options.StartupSeconds}`; do curl -sf -m 1 localhost:{MeshPod.AdminPort}/ready && break; sleep 1; done";
        return Container(MeshPod.ProxyContainer, ["consul", "connect", "proxy", .. ProxyFlags()]) with
        {
            RestartPolicy = options.IsNative ? "Always" : null,
            Env = [.. Variables()],
            VolumeMounts = [AgentConnection.Mount],
            Ports = options.Metrics.Endpoint is { } metrics ? [PodParts.Port("consul-metrics", metrics.Port)] : [],
            StartupProbe = StartupProbe(),
            ReadinessProbe = ReadinessProbe(),
            Lifecycle = options.StartupSeconds == 0 ? null : new() { PostStart = new() { Exec = new() { Command = ["sh", "-c", wait] } } },
        };
    }

    public IEnumerable<V1Container> InitContainers()
    {
        if (options.UsesCni)
        {
            yield return Container(InitName, [.. CniRedirection.Command, .. RedirectFlags()]);
        }
        else if (options.IsTransparent)
        {
            V1Container redirect = Container(InitName, ["consul", "connect", "redirect-traffic", .. RedirectFlags()]);
            redirect.SecurityContext = redirect.SecurityContext with
            {
                RunAsUser = 0,
                RunAsGroup = 0,
                RunAsNonRoot = false,
                Capabilities = new V1Capabilities { Drop = ["ALL"], Add = ["NET_ADMIN", "NET_RAW"] },
            };
            yield return redirect;
        }
        else if (options.StartupSeconds > 0)
        {
            // The registration needs the pod's IP. The kubelet reports it after an init container, but not during a postStart hook.
            yield return Container(InitName, ["true"]);
        }
    }

    /// <summary>
    /// The kubelet makes a Warning of every failed probe, and includes the output of a command but not the body of an HTTP response. So
    /// this command waits out a normal start, and then prints why the proxy is not ready.
    /// </summary>
    public static V1Probe StartupProbe()
    {
        string admin = $"--noproxy '*' 127.0.0.1:{MeshPod.AdminPort}";
        string retry = $"--retry {StartupWaitSeconds} --retry-connrefused --retry-delay 1 --retry-max-time {StartupWaitSeconds}";
        string script = $"curl -sf -m {StartupWaitSeconds} {retry} {admin}/graceful_startup || {{ curl -sS -m 5 {admin}/ready; exit 1; }}";
        return new V1Probe
        {
            Exec = new V1ExecAction { Command = ["sh", "-c", script] },
            PeriodSeconds = 1,
            TimeoutSeconds = 3 * StartupWaitSeconds,
            FailureThreshold = 10,
        };
    }

    private V1Container Container(string name, string[] command)
    {
        // The redirection exempts the proxy by its user ID, so OpenShift cannot choose that one.
        long? user = Spec.OpenShift == true && !options.IsTransparent ? null : ProxyUser;
        return new V1Container
        {
            Name = name,
            Image = context.Image,
            ImagePullPolicy = Spec.ImagePullPolicy,
            Command = command,
            Resources = options.Resources,
            SecurityContext = PodParts.ContainerSecurity with
            {
                RunAsNonRoot = true,
                RunAsUser = user,
                RunAsGroup = user,
                SeccompProfile = new V1SeccompProfile { Type = "RuntimeDefault" },
            },
        };
    }

    private string[] RedirectFlags() =>
    [
        $"-proxy-uid={ProxyUser}", $"-proxy-inbound-port={MeshPod.PublicPort}", $"-proxy-outbound-port={OutboundPort}",
        .. PlainPorts.Select(ExcludeInbound), .. options.Exclusions,
    ];

    private List<string> ProxyFlags()
    {
        List<string> flags =
        [
            .. mesh.Services.Select(service => AgentConnection.ProxyIdFlag(mesh.ProxyNameOf(service))),
            "-wait-for-registration", $"-admin-addr=:{MeshPod.AdminPort}", "-log-level=" + Spec.LogLevel, .. probes.Flags,
            .. _agent.LoginFlags,
        ];

        // Both get SIGTERM as soon as the pod is deleted, before their callers know.
        if (mesh.IsGateway || options.ShutdownSeconds > 0)
        {
            flags.AddRange("-shutdown-delay=5s", $"-shutdown-grace-period={options.ShutdownSeconds}s");
        }

        if (options.Metrics.Endpoint is { } metrics)
        {
            flags.AddRange($"-metrics-addr=:{metrics.Port}", PodParts.Literal("-metrics-path=" + metrics.Path));
        }

        if (options.Metrics.MergedUrl is { } url)
        {
            flags.Add(PodParts.Literal("-merge-metrics-url=" + url));
        }

        if (Spec.LogJson)
        {
            flags.Add("-log-json");
        }

        return flags;
    }

    private IEnumerable<V1EnvVar> Variables() =>
    [
        .. AgentConnection.PodVariables,
        .. _agent.Variables(options.UsesNodeDns),

        // 4 MiB, in hexadecimal. The default grows with the CPU's cache, and every pod would pay for it.
        PodParts.Variable("DOTNET_GCgen0size", "400000"),
        .. probes.Variables,
        .. PodParts.Tracing(context.Layout),
    ];
}
