using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using k8s;
using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Snapshots;

/// <summary>A Job that takes or restores a snapshot.</summary>
/// <param name="Owner">The ConsulBackup or ConsulRestore.</param>
/// <param name="Arguments">Of <c>consul-operator snapshot</c>, without the server and the location.</param>
public sealed record SnapshotJob(
    string Name, IKubernetesObject<V1ObjectMeta> Owner, SnapshotLocation Location, SnapshotJobSpec? Pod, IReadOnlyList<string> Arguments)
{
    public const string Folder = "/snapshots";
    public const string OwnerLabel = "k8sconsul.io/snapshots-of";
    public const string AccessKeyId = "AWS_ACCESS_KEY_ID";
    public const string SecretAccessKey = "AWS_SECRET_ACCESS_KEY";
    public const string SessionToken = "AWS_SESSION_TOKEN";
    public const string CaEntry = "ca.crt";

    private const int LabelLengthMax = 63;
    private const int HashLength = 10;

    /// <summary>A ResourceQuota refuses pods that lack one of the four.</summary>
    private static V1ResourceRequirements DefaultResources => new()
    {
        Requests = new Dictionary<string, ResourceQuantity>(StringComparer.Ordinal) { ["cpu"] = new("50m"), ["memory"] = new("64Mi") },
        Limits = new Dictionary<string, ResourceQuantity>(StringComparer.Ordinal) { ["cpu"] = new("500m"), ["memory"] = new("256Mi") },
    };

    /// <summary>A name that begins like the owner's, is unique for the identity, and fits into a label.</summary>
    public static string UniqueName(string owner, string identity)
    {
        string hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{owner}\n{identity}")));
        return $"{Truncate(owner, LabelLengthMax - HashLength - 1)}-{hash[..HashLength]}";
    }

    /// <summary>The labels of every object that is made for a backup or a restore.</summary>
    /// <param name="cluster">Null if it does not exist.</param>
    public static Dictionary<string, string> LabelsOf(V1ObjectMeta owner, ConsulCluster? cluster) => new InheritedLabels(cluster, owner)
        .AddTo(new Dictionary<string, string>(StringComparer.Ordinal) { [OwnerLabel] = Truncate(owner.Name, LabelLengthMax) });

    /// <param name="image">The operator's, not the cluster's: an older program lacks flags, and prunes the files of other backups.</param>
    public V1Job Build(ConsulCluster cluster, string leaderAddress, string image, Platform platform)
    {
        string[] arguments = [.. Arguments, .. LocationArguments(), "--address=" + leaderAddress];
        var container = new V1Container
        {
            Name = "snapshot",
            Image = image,
            ImagePullPolicy = cluster.Spec.ImagePullPolicy,
            SecurityContext = PodParts.ContainerSecurity,
            Resources = Pod?.Resources ?? DefaultResources,
            Command = ["consul-operator", "snapshot", .. arguments.Select(Literal)],
            TerminationMessagePolicy = PodParts.ReportsLastLogLines,
            Env = [],
            VolumeMounts = [],
        };
        var pod = new V1PodSpec
        {
            RestartPolicy = "Never",
            AutomountServiceAccountToken = false,
            EnableServiceLinks = false,
            SecurityContext = PodParts.PodSecurityOf(cluster.Spec),
            ImagePullSecrets = platform.PullSecretsOfOwnImage(cluster.Spec.ImagePullSecrets),
            NodeSelector = Pod?.NodeSelector,
            Tolerations = Pod?.Tolerations ?? cluster.Spec.Servers.Tolerations,
            Containers = [container],
            Volumes = [],
        };
        Mount(pod, "/tmp", new V1Volume { Name = "temporary", EmptyDir = new V1EmptyDirVolumeSource() });
        AddClusterAccess(pod, cluster, usesTls: leaderAddress.StartsWith("https:", StringComparison.Ordinal));
        AddLocation(pod);
        return new V1Job
        {
            Metadata = Metadata(cluster),
            Spec = new V1JobSpec
            {
                // A restore must not run twice, and a backup is repeated with the address of the present leader.
                BackoffLimit = 0,
                ActiveDeadlineSeconds = 3600,
                Template = new V1PodTemplateSpec { Metadata = new V1ObjectMeta { Labels = LabelsOf(Owner.Metadata, cluster) }, Spec = pod },
            },
        };
    }

    private V1ObjectMeta Metadata(ConsulCluster cluster) => new()
    {
        Name = Name,
        NamespaceProperty = Owner.Metadata.NamespaceProperty,
        Labels = LabelsOf(Owner.Metadata, cluster),
        OwnerReferences =
        [
            new V1OwnerReference
            {
                ApiVersion = Owner.ApiVersion,
                Kind = Owner.Kind,
                Name = Owner.Metadata.Name,
                Uid = Owner.Metadata.Uid,
                Controller = true,
                BlockOwnerDeletion = true,
            },
        ],
    };

    private IEnumerable<string> LocationArguments()
    {
        if (Location is not BucketLocation { S3: var s3 } bucket)
        {
            yield break;
        }

        yield return "--s3-bucket=" + s3.Bucket;
        yield return "--s3-folder=" + bucket.Folder;
        yield return "--s3-region=" + s3.Region;
        if (s3.Endpoint is not null)
        {
            yield return "--s3-endpoint=" + s3.Endpoint;
        }

        if (s3.ForcePathStyle ?? s3.Endpoint is not null)
        {
            yield return "--s3-path-style";
        }

        if (s3.ServiceAccountName is not null)
        {
            yield return "--s3-use-role";
        }

        if (s3.ServerSideEncryption is not null)
        {
            yield return "--s3-encryption=" + s3.ServerSideEncryption;
        }

        if (s3.KmsKeyId is not null)
        {
            yield return "--s3-kms-key-id=" + s3.KmsKeyId;
        }
    }

    private void AddLocation(V1PodSpec pod)
    {
        IList<V1EnvVar> environment = pod.Containers[0].Env;
        switch (Location)
        {
            case VolumeLocation volume:
                Mount(pod, Folder, new V1Volume { Name = "snapshots", PersistentVolumeClaim = new() { ClaimName = volume.ClaimName } });
                break;
            case BucketLocation { S3: var s3 }:
                // The platform's webhook gives the pod a token for the account's role. It still gets none for the Kubernetes API.
                pod.ServiceAccountName = s3.ServiceAccountName;
                if (s3.SecretName is { } secret)
                {
                    environment.Add(PodParts.FromSecret(AccessKeyId, secret, AccessKeyId));
                    environment.Add(PodParts.FromSecret(SecretAccessKey, secret, SecretAccessKey));
                    environment.Add(PodParts.FromSecret(SessionToken, secret, SessionToken, isOptional: true));
                }

                if (s3.CaSecretName is not null)
                {
                    MountCa(pod, "s3-ca", s3.CaSecretName, CaEntry, variable: "AWS_CA_BUNDLE");
                }

                break;
            default:
                throw new UnreachableException();
        }
    }

    private static void AddClusterAccess(V1PodSpec pod, ConsulCluster cluster, bool usesTls)
    {
        var layout = new ClusterLayout(cluster, cluster.Metadata.Name);
        IList<V1EnvVar> environment = pod.Containers[0].Env;
        if (cluster.Status?.AccessControl ?? cluster.Spec.Acl.Enabled)
        {
            // A snapshot holds every secret, so Consul requires a management token.
            environment.Add(ClusterTokens.Management(layout));
        }

        if (usesTls)
        {
            string serverName = ClusterCertificates.RoleName(cluster.Spec, isServer: true);
            environment.Add(new V1EnvVar { Name = "CONSUL_TLS_SERVER_NAME", Value = serverName });
            MountCa(pod, "consul-ca", layout.CaSecretName, ClusterCertificates.CertificateEntry, variable: "CONSUL_CACERT");
        }
    }

    /// <summary>Mounts only the one entry: the Secret may also hold a private key.</summary>
    private static void MountCa(V1PodSpec pod, string volume, string secret, string entry, string variable)
    {
        var source = new V1SecretVolumeSource { SecretName = secret, Items = [new V1KeyToPath { Key = entry, Path = entry }] };
        Mount(pod, "/" + volume, new V1Volume { Name = volume, Secret = source });
        pod.Containers[0].Env.Add(new V1EnvVar { Name = variable, Value = $"/{volume}/{entry}" });
    }

    private static void Mount(V1PodSpec pod, string path, V1Volume volume)
    {
        pod.Volumes.Add(volume);
        pod.Containers[0].VolumeMounts.Add(PodParts.Mount(volume.Name, path));
    }

    /// <summary>The kubelet would expand <c>$(CONSUL_HTTP_TOKEN)</c> in a user's text.</summary>
    private static string Literal(string argument) => argument.Replace("$", "$$", StringComparison.Ordinal);

    private static string Truncate(string name, int length) => name[..Math.Min(name.Length, length)].TrimEnd('-', '.');
}
