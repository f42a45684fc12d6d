using System.Net;
using k8s.Models;
using K8sConsul.Entities.Injection;

namespace K8sConsul.Operator.Injection;

/// <summary>The annotations that concern only the injected containers. Those that cannot take effect are left unread.</summary>
internal sealed class SidecarOptions
{
    public const string OverwriteProbes = "transparent-proxy-overwrite-probes";

    private const int SecondsMax = 86_400;
    private const string Exclude = "transparent-proxy-exclude-";

    private readonly MeshAnnotations _annotations;
    private readonly bool _isGuaranteed;

    /// <exception cref="InjectionException">An annotation is invalid.</exception>
    public SidecarOptions(V1Pod pod, MeshAnnotations annotations, MeshPod mesh, InjectionContext context)
    {
        const string Native = "enable-consul-dataplane-as-sidecar";
        const string Transparent = "transparent-proxy";
        _annotations = annotations;
        UsesNodeDns = pod.Spec.DnsPolicy == "Default";
        _isGuaranteed = !mesh.IsGateway && GuaranteedClass.DependsOnSidecar(pod);
        Resources = ResourcesOf(pod, context);
        bool hasMetrics = context.Layout.Cluster.Spec.Metrics.Enabled;
        if (mesh.IsGateway)
        {
            Metrics = new SidecarMetrics(pod, annotations, mesh, hasMetrics, IsRedirected);
            return;
        }

        IsNative = annotations.Bool(Native) ?? context.HasNativeSidecars;
        if (IsNative && !context.HasNativeSidecars)
        {
            throw MeshAnnotations.Invalid(Native, "native sidecars need Kubernetes 1.29");
        }

        if (!IsNative && annotations.Bool("enable-sidecar-proxy-lifecycle") != false)
        {
            ShutdownSeconds = annotations.Number("sidecar-proxy-lifecycle-shutdown-grace-period-seconds", SecondsMax) ?? 30;
            StartupSeconds = annotations.Number("sidecar-proxy-lifecycle-startup-grace-period-seconds", SecondsMax) ?? 300;
        }

        IsTransparent = annotations.Bool(Transparent)
            ?? MeshAnnotations.ParseBool(Transparent, context.Namespace?.GetLabel(MeshAnnotations.Prefix + Transparent))
            ?? context.Mesh.TransparentProxy;
        if (IsTransparent && mesh.Services.Count > 1)
        {
            throw MeshAnnotations.Invalid(Transparent, "set it to false for a pod with several services");
        }

        if (IsTransparent)
        {
            // The node cannot write rules about the users of another user namespace.
            UsesCni = context.Layout.Platform.HasCni && (annotations.Bool(Transparent + "-cni") ?? pod.Spec.HostUsers != false);
            RewritesProbes = annotations.Bool(OverwriteProbes) ?? true;
            Exclusions =
            [
                .. annotations.Ports(Exclude + "inbound-ports").Select(port => $"-exclude-inbound-port={port}"),
                .. annotations.Ports(Exclude + "outbound-ports").Select(port => $"-exclude-outbound-port={port}"),
                .. annotations.List(Exclude + "outbound-cidrs").Select(cidr => "-exclude-outbound-cidr=" + ParseCidr(cidr)),
                .. annotations.List(Exclude + "uids")
                    .Select(uid => $"-exclude-uid={MeshAnnotations.ParseNumber(Exclude + "uids", uid, 0, int.MaxValue)}"),
            ];
        }

        Metrics = new SidecarMetrics(pod, annotations, mesh, hasMetrics, IsRedirected);
    }

    /// <summary>An init container that keeps running: it starts before the application and stops after it.</summary>
    public bool IsNative { get; }

    public bool IsTransparent { get; }

    /// <summary>The node redirects the traffic, and not an init container with privileges.</summary>
    public bool UsesCni { get; }

    public bool RewritesProbes { get; }

    /// <summary>The pod cannot resolve the names of Services.</summary>
    public bool UsesNodeDns { get; }

    /// <summary>Flags of redirect-traffic.</summary>
    public IReadOnlyList<string> Exclusions { get; } = [];

    /// <summary>How long the application waits for a sidecar that is not native.</summary>
    public int StartupSeconds { get; }

    /// <summary>How long a sidecar that is not native waits for the application to stop.</summary>
    public int ShutdownSeconds { get; }

    public V1ResourceRequirements Resources { get; }

    public SidecarMetrics Metrics { get; }

    /// <summary>What the pod loses by its sidecar.</summary>
    public IEnumerable<string> SideEffects =>
        new[] { Metrics.Warning, _isGuaranteed && !GuaranteedClass.Allows(Resources) ? GuaranteedClass.Warning : null }.OfType<string>();

    private static string ParseCidr(string text) =>
        IPNetwork.TryParse(text, out IPNetwork network) ? network.ToString()
        : IPAddress.TryParse(text, out IPAddress? address) && address.ToString() == text ? text
        : throw MeshAnnotations.Invalid(Exclude + "outbound-cidrs", $"\"{text}\" is not an IP address or a CIDR");

    private bool IsRedirected(int? port) =>
        IsTransparent && !(port is { } known && _annotations.Ports(Exclude + "inbound-ports").Contains(known));

    private V1ResourceRequirements ResourcesOf(V1Pod pod, InjectionContext context)
    {
        V1ResourceRequirements cluster = context.Mesh.Resources;
        Dictionary<string, ResourceQuantity> requests = cluster.Requests?.ToDictionary(StringComparer.Ordinal) ?? [];
        Dictionary<string, ResourceQuantity> limits = cluster.Limits?.ToDictionary(StringComparer.Ordinal) ?? [];
        foreach (string resource in (string[])["cpu", "memory"])
        {
            var defaults = new Amounts(ResourcePolicy.AmountOf(requests, resource), ResourcePolicy.AmountOf(limits, resource));
            var annotated = new Amounts(Override(requests, resource, "request"), Override(limits, resource, "limit"));
            Amounts fitted = context.Policy.Fit(pod, resource, defaults, annotated);
            Store(requests, resource, fitted.Request);
            Store(limits, resource, fitted.Limit);
        }

        return new V1ResourceRequirements { Requests = requests, Limits = limits };
    }

    private static void Store(Dictionary<string, ResourceQuantity> quantities, string resource, decimal? amount)
    {
        if (amount == ResourcePolicy.AmountOf(quantities, resource))
        {
            return;
        }

        quantities.Remove(resource);
        if (amount is { } changed)
        {
            bool isBinary = resource == "memory";
            quantities[resource] = new ResourceQuantity(
                changed, 0, isBinary ? ResourceQuantity.SuffixFormat.BinarySI : ResourceQuantity.SuffixFormat.DecimalSI);
        }
    }

    /// <returns>The annotation's amount, if there is one.</returns>
    private decimal? Override(Dictionary<string, ResourceQuantity> quantities, string resource, string bound)
    {
        string name = $"sidecar-proxy-{resource}-{bound}";
        if (_annotations.Text(name) is not { } text)
        {
            return null;
        }

        // No exponents: the parser would compute 1e999999999.
        string number = text.TrimEnd('m', 'k', 'K', 'M', 'G', 'T', 'i');
        bool isValid = number.Length <= 18 && number.Split('.') is { Length: <= 2 } parts
            && parts.All(part => part.Length > 0 && part.All(char.IsAsciiDigit))
            && text[number.Length..] is "" or "m" or "k" or "M" or "G" or "T" or "Ki" or "Mi" or "Gi" or "Ti";
        quantities[resource] = isValid
            ? new ResourceQuantity(text)
            : throw MeshAnnotations.Invalid(name, $"\"{text}\" is not a quantity such as 100m or 64Mi");
        return ResourcePolicy.AmountOf(quantities, resource);
    }
}
