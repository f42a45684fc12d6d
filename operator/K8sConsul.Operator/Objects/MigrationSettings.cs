using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Objects;

/// <summary>What <c>spec.migration</c> adds to the servers. Agents need nothing.</summary>
internal static class MigrationSettings
{
    /// <summary>On the pods of servers that have the setting.</summary>
    public const string Annotation = "k8sconsul.io/migration";

    private const string Volume = "migration";
    private const string Folder = "/consul/migration";
    private const string TokenFile = "token";

    public static bool IsOrigin(string text) => Uri.TryCreate(text, UriKind.Absolute, out Uri? url)
        && url is { Scheme: "http" or "https", PathAndQuery: "/", UserInfo: "", Fragment: "" };

    public static void Configure(JsonObject file, ClusterLayout layout)
    {
        if (layout.Cluster.Spec.Migration is not { } migration)
        {
            return;
        }

        var section = new JsonObject { ["source"] = ArrayOf(migration.Source) };
        if (NeedsToken(layout))
        {
            section["token_file"] = $"{Folder}/{TokenFile}";
        }

        if (migration.TlsServerName is { } name)
        {
            section["tls_server_name"] = name;
        }

        file["migration"] = section;

        // An agent tries each list until one of its members responds. In retry_join, one of our own servers would end the attempts.
        file["start_join"] = ArrayOf(JoinAddressesOf(migration));
    }

    public static IEnumerable<V1VolumeMount> Mounts(ClusterLayout layout) => NeedsToken(layout) ? [PodParts.Mount(Volume, Folder)] : [];

    /// <summary>
    /// The relay reads policies with the management token, which these pods have anyway. The operator cannot create a weaker one first,
    /// because its own requests pass the relay.
    /// </summary>
    public static IEnumerable<V1Volume> Volumes(ClusterLayout layout)
    {
        if (!NeedsToken(layout))
        {
            return [];
        }

        V1SecretKeySelector token = ClusterTokens.Management(layout).ValueFrom.SecretKeyRef;
        var secret = new V1SecretVolumeSource
        {
            SecretName = token.Name,
            Items = [new V1KeyToPath { Key = token.Key, Path = TokenFile }],
            DefaultMode = PodParts.SecretFileMode,
        };
        return [new V1Volume { Name = Volume, Secret = secret }];
    }

    private static bool NeedsToken(ClusterLayout layout) => layout is { Cluster.Spec.Migration: not null, Access: not AccessStage.Off };

    private static IEnumerable<string> JoinAddressesOf(MigrationSpec migration) =>
        migration.Join is { Count: > 0 } join ? join : migration.Source.Where(IsOrigin).Select(static url => new Uri(url).IdnHost);

    private static JsonArray ArrayOf(IEnumerable<string> texts) => new([.. texts.Select(static text => (JsonNode)text)]);
}
