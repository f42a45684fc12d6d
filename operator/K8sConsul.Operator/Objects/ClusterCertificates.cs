using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Go;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Objects;

/// <summary>The certificates of a cluster with TLS: whom they name, and how pods get and use them.</summary>
public static class ClusterCertificates
{
    public const int HttpPort = 8500;
    public const int HttpsPort = 8501;

    /// <summary>Entries of the Secrets, with the names that Kubernetes' own type for TLS has.</summary>
    public const string CaBundleEntry = "ca.crt";
    public const string CertificateEntry = "tls.crt";
    public const string KeyEntry = "tls.key";

    /// <summary>On the pods: the stage that they were started with.</summary>
    public const string StageAnnotation = "k8sconsul.io/tls";

    /// <summary>On the certificate Secrets and on pods: see <see cref="ClusterLayout.TrustRevision"/>.</summary>
    public const string TrustAnnotation = "k8sconsul.io/trust";

    private const string Volume = "tls";
    private const string Folder = "/consul/tls";

    private static readonly Oid s_serverAuthentication = new("1.3.6.1.5.5.7.3.1");
    private static readonly Oid s_clientAuthentication = new("1.3.6.1.5.5.7.3.2");

    /// <summary>Where the cluster is to be in the end.</summary>
    public static TlsStage Wanted(TlsSpec tls) =>
        tls.Mode == "off" ? TlsStage.Off
        : tls.Verify ? TlsStage.VerifyIncoming
        : TlsStage.Certificates;

    /// <summary>The stage that a pod was started with, or that a template gives to new ones.</summary>
    public static TlsStage StageOf(V1ObjectMeta? metadata) =>
        metadata?.Annotations?.TryGetValue(StageAnnotation, out string? name) == true && Enum.TryParse(name, out TlsStage stage) ? stage : TlsStage.Off;

    /// <summary>Adds what an agent's configuration says about TLS.</summary>
    public static void Configure(JsonObject file, PodTls tls)
    {
        TlsStage stage = tls.Stage;
        if (stage == TlsStage.Off)
        {
            return;
        }

        file["ca_file"] = $"{Folder}/{CaBundleEntry}";
        file["cert_file"] = $"{Folder}/{CertificateEntry}";
        file["key_file"] = $"{Folder}/{KeyEntry}";
        file["ports"] = new JsonObject { ["https"] = HttpsPort };
        if (tls.IsHttpsOnly)
        {
            // The registrator beside the agent and commands in the container need no certificate.
            file["addresses"] = new JsonObject { ["http"] = "127.0.0.1" };
        }

        if (stage >= TlsStage.VerifyOutgoing)
        {
            file["verify_outgoing"] = true;
            file["verify_server_hostname"] = true;
        }

        if (stage >= TlsStage.VerifyIncoming)
        {
            // Not of the HTTPS port: programs there show a token, if anything.
            file["verify_incoming_rpc"] = true;
        }
    }

    public static IEnumerable<V1Volume> Volumes(PodTls tls, string secret) => tls.Stage == TlsStage.Off
        ? []
        : [new V1Volume { Name = Volume, Secret = new() { SecretName = secret, DefaultMode = PodParts.SecretFileMode } }];

    public static IEnumerable<V1VolumeMount> Mounts(PodTls tls) => tls.Stage == TlsStage.Off ? [] : [PodParts.Mount(Volume, Folder)];

    /// <summary>The ports of the API, by name. The first one always answers, and probes use it.</summary>
    public static IReadOnlyList<(string Name, int Number)> ApiPorts(PodTls tls) => tls switch
    {
        { Stage: TlsStage.Off } => [("http", HttpPort)],
        { IsHttpsOnly: true } => [("https", HttpsPort)],
        _ => [("http", HttpPort), ("https", HttpsPort)],
    };

    /// <summary>Asks the API. The kubelet does not look at certificates.</summary>
    public static V1HTTPGetAction Probe(PodTls tls, string path) =>
        new() { Path = path, Port = ApiPorts(tls)[0].Name, Scheme = tls.IsHttpsOnly ? "HTTPS" : null };

    /// <param name="host">An address of a pod.</param>
    /// <param name="usesTls">Whether the pod has a certificate.</param>
    public static string ApiAddress(string host, bool usesTls)
    {
        string name = host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host;
        return usesTls ? $"https://{name}:{HttpsPort}" : $"{name}:{HttpPort}";
    }

    /// <summary>The authorities for programs that connect to the cluster. It has no private key.</summary>
    public static DesiredObject TrustedCas(ClusterLayout layout, string authorities) => new DesiredObject<V1Secret>(KubeResources.Secrets, new V1Secret
    {
        Metadata = layout.Metadata(layout.CaSecretName, "tls"),
        Data = new Dictionary<string, byte[]>(StringComparer.Ordinal) { [CertificateEntry] = Encoding.ASCII.GetBytes(authorities) },
    });

    /// <summary>
    /// Both kinds answer at the Service, and have its names. Only servers are called server.DATACENTER.DOMAIN, by which agents know whom to tell their secrets.
    /// </summary>
    public static CertificateWish Wish(ClusterLayout layout, bool isServer, int days)
    {
        ConsulClusterSpec spec = layout.Cluster.Spec;
        string role = RoleName(spec, isServer);
        IEnumerable<string> names = NamesOf(layout.Name, layout);
        if (isServer)
        {
            names = names.Concat(NamesOf(layout.ServersName, layout)).Concat(NamesOf("*." + layout.ServersName, layout));
        }

        // An extra name must not make an agent's certificate valid for a server, in any datacenter.
        string suffix = "." + spec.Domain.Trim('.');
        names = names.Concat((spec.Tls.ExtraDnsNames ?? []).Where(name => isServer
            || !name.EndsWith(suffix, StringComparison.OrdinalIgnoreCase)
            || name[..^suffix.Length].ToLowerInvariant().Split('.') is not ["server" or "*", _]));
        return new CertificateWish(
            role,
            [role, "localhost", .. names],
            [IPAddress.Loopback, .. (spec.Tls.ExtraIpAddresses ?? []).Select(GoIp.ParseHost)],
            [s_serverAuthentication, s_clientAuthentication],
            days);
    }

    /// <summary>The name that all certificates of servers, or all of agents, have.</summary>
    public static string RoleName(ConsulClusterSpec spec, bool isServer) => $"{(isServer ? "server" : "client")}.{spec.Datacenter}.{spec.Domain.Trim('.')}";

    /// <summary>As other pods write it, from the same namespace and from others.</summary>
    private static IEnumerable<string> NamesOf(string service, ClusterLayout layout)
    {
        string qualified = $"{service}.{layout.Namespace}";
        return [service, qualified, $"{qualified}.svc", $"{qualified}.svc.{layout.ClusterDomain}"];
    }
}
