using System.Globalization;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Operator.Injection;

/// <summary>Which features of Kubernetes 1.x are on by default.</summary>
internal readonly record struct KubernetesVersion(int Minor)
{
    public bool HasLocalServices => Minor >= 22;

    public bool HasMatchConditions => Minor >= 28;

    public bool HasNativeSidecars => Minor >= 29;

    public static async Task<KubernetesVersion> ReadAsync(KubeApi api, CancellationToken cancellation) =>
        new(int.Parse((await api.Cache.VersionAsync(cancellation)).Split('.')[1], CultureInfo.InvariantCulture));
}
