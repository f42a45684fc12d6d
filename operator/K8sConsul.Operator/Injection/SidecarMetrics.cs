using k8s.Models;
using K8sConsul.Entities.Injection;

namespace K8sConsul.Operator.Injection;

/// <summary>Decides where the proxy serves metrics, and whether it adds those of the application. Pure.</summary>
/// <remarks>An application's port is never excluded from the redirection for its metrics, because that would bypass intentions.</remarks>
internal sealed class SidecarMetrics
{
    private const int DefaultPort = 20200;
    private const string Merging = "enable-metrics-merging";
    private const string ServicePort = "service-metrics-port";

    private readonly MeshAnnotations _annotations;

    /// <param name="byDefault">The cluster has metrics turned on.</param>
    /// <param name="isRedirected">Whether other pods reach a port only through the proxy. Null stands for an unknown port.</param>
    /// <exception cref="InjectionException">An annotation is invalid.</exception>
    public SidecarMetrics(V1Pod pod, MeshAnnotations annotations, MeshPod mesh, bool byDefault, Func<int?, bool> isRedirected)
    {
        _annotations = annotations;
        bool? isEnabled = annotations.Bool("enable-metrics");

        // A pod has only one set of annotations, so enable-metrics takes the scrape away from the application too.
        ApplicationScrape? own = mesh.IsGateway ? null : ApplicationScrape.Of(pod);
        ApplicationScrape? cutOff = own is not null && (isEnabled == true || isRedirected(own.Port)) ? own : null;
        if (isEnabled ?? (byDefault || cutOff is { WhyUnreadable: null }))
        {
            Endpoint = (annotations.Port("prometheus-scrape-port") ?? DefaultPort, PathOf("prometheus-scrape-path"));
            cutOff = cutOff?.Port == Endpoint.Value.Port ? null : cutOff;
            MergedUrl = MergedUrlOf(mesh, cutOff, isAutomatic: isEnabled is null && !byDefault);
        }

        // The cluster's default does not take the scrape away from an application that has its own.
        IsScraped = isEnabled == true || MergedUrl is not null || pod.GetAnnotation(ApplicationScrape.Prefix + "scrape") is null;
        if (cutOff is not null && MergedUrl is null)
        {
            string cause = cutOff.WhyUnreadable ?? $"{MeshAnnotations.Prefix}{(isEnabled == false ? "enable-metrics" : Merging)} is false";
            Warning = $"Prometheus cannot reach the application's metrics behind the proxy, and they are not merged: {cause}";
        }
    }

    /// <summary>Null if the proxy serves no metrics.</summary>
    public (int Port, string Path)? Endpoint { get; }

    /// <summary>Whether the annotations prometheus.io/* should lead to <see cref="Endpoint"/>.</summary>
    public bool IsScraped { get; }

    public string? MergedUrl { get; }

    public string? Warning { get; }

    /// <param name="isAutomatic">The proxy serves metrics only because it cuts off those of the application.</param>
    private string? MergedUrlOf(MeshPod mesh, ApplicationScrape? cutOff, bool isAutomatic)
    {
        bool? isRequested = _annotations.Bool(Merging);
        if (isRequested != true)
        {
            return isRequested is null && cutOff is { WhyUnreadable: null } ? cutOff.Url : null;
        }

        if (isAutomatic && _annotations.Port(ServicePort) is null)
        {
            return cutOff?.Url;
        }

        int port = _annotations.Port(ServicePort) ?? mesh.Services[0].Port;
        return port > 0
            ? $"http://127.0.0.1:{port}{PathOf("service-metrics-path")}"
            : throw MeshAnnotations.Invalid(ServicePort, "set it to merge the metrics of a pod without a port");
    }

    private string PathOf(string name) =>
        (_annotations.Text(name) ?? "/metrics") is ['/', ..] path ? path : throw MeshAnnotations.Invalid(name, "a path starts with /");
}
