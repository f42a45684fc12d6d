using System.Globalization;
using System.Net;
using K8sConsul.Agent.Configuration;
using K8sConsul.Kubernetes;
using K8sConsul.Kubernetes.Access;
using K8sConsul.Kubernetes.Resources;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Membership.AutoJoin;

/// <summary>Pods that may know the cluster: <c>provider=k8s</c> with Consul's keys.</summary>
/// <remarks>
/// Consul passes over pods that are not ready. Servers are ready when they have a leader, and to get one they must find each other, so
/// here every pod with an address counts, unless it is terminating; one that does not listen yet costs a refused connection.
/// </remarks>
internal sealed record KubernetesQuery
{
    /// <summary>On a pod whose gossip port is not the usual one: its number, or the name of a container's port.</summary>
    private const string PortAnnotation = "consul.hashicorp.com/auto-join-port";

    private static readonly string[] s_keys = ["provider", "namespace", "label_selector", "field_selector", "kubeconfig", "host_network"];

    public required string Namespace { get; init; }

    public required string LabelSelector { get; init; }

    public required string FieldSelector { get; init; }

    /// <summary>Empty: this pod's service account, or the file that kubectl would use.</summary>
    public required string KubeConfigFile { get; init; }

    /// <summary>The addresses and ports of the pods' machines, not their own.</summary>
    public required bool HostNetwork { get; init; }

    /// <summary>A misspelt selector would select every pod of the namespace, so unknown keys are refused.</summary>
    /// <returns>Null, or what is wrong with the arguments.</returns>
    public static string? FindError(Dictionary<string, string> arguments) => ProviderArguments.FindUnknownKey(arguments, "k8s", s_keys);

    public static KubernetesQuery Of(Dictionary<string, string> arguments) => new()
    {
        Namespace = arguments.GetValueOrDefault("namespace", "default"),
        LabelSelector = arguments.GetValueOrDefault("label_selector", string.Empty),
        FieldSelector = arguments.GetValueOrDefault("field_selector", string.Empty),
        KubeConfigFile = arguments.GetValueOrDefault("kubeconfig", string.Empty),
        HostNetwork = arguments.GetValueOrDefault("host_network") == "true",
    };

    /// <exception cref="KubernetesException">The API server is not known, does not answer, or refuses.</exception>
    public async Task<IReadOnlyList<string>> FindAsync(TimeProvider time, CancellationToken cancellationToken)
    {
        ClusterAccess access = await LongWork.RunAsync(ReadAccess, cancellationToken).ConfigureAwait(false);
        using var client = new KubernetesClient(access, time);
        return AddressesOf(await client.ListPodsAsync(Namespace, LabelSelector, FieldSelector, cancellationToken).ConfigureAwait(false), HostNetwork);
    }

    private ClusterAccess ReadAccess() =>
        KubeConfigFile.Length > 0 ? KubeConfig.Read([KubeConfigFile]).ToAccess() : ClusterAccess.Find(Environment.GetEnvironmentVariable);

    /// <summary>As <c>retry_join</c> has them, with a port where a pod names one.</summary>
    internal static IReadOnlyList<string> AddressesOf(IEnumerable<Pod> pods, bool hostNetwork)
    {
        List<string> addresses = [];

        // A new server that met the terminating servers of a deleted cluster would wait for them to add it.
        foreach (Pod pod in pods.Where(pod => pod is { Status.Phase: "Pending" or "Running", Metadata.DeletionTimestamp: null }))
        {
            string address = hostNetwork ? pod.Status.HostIP : pod.Status.PodIP;
            if (IPAddress.TryParse(address, out IPAddress? ip))
            {
                addresses.Add(PortOf(pod, hostNetwork) is { } port ? new IPEndPoint(ip, port).ToString() : address);
            }
        }

        return addresses;
    }

    private static ushort? PortOf(Pod pod, bool hostNetwork)
    {
        string? wanted = pod.Metadata.Annotations?.GetValueOrDefault(PortAnnotation);
        if (ushort.TryParse(wanted, NumberStyles.None, CultureInfo.InvariantCulture, out ushort number))
        {
            return number;
        }

        ContainerPort? named = pod.Spec.Containers.SelectMany(container => container.Ports ?? []).FirstOrDefault(port => port.Name == wanted);
        return named is null ? null : (ushort)(hostNetwork ? named.HostPort : named.Port);
    }
}
