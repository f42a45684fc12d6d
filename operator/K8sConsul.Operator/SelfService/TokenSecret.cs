using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Contracts.Model;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.SelfService;

/// <summary>What the Secret of a ConsulToken records. The Secret is the source of the token, and Consul follows it.</summary>
/// <param name="PreviousAccessor">The token from before the last rotation.</param>
internal sealed record TokenSecret(string Token, DateTime IssuedAt, string? PreviousAccessor = null)
{
    private const string TokenEntry = "token";
    private const string IssuedAnnotation = "k8sconsul.io/issued-at";
    private const string PreviousAnnotation = "k8sconsul.io/previous-accessor";
    private const string TimeFormat = "yyyy-MM-dd'T'HH:mm:ss'Z'";

    /// <summary>For the difference between the clocks of Consul and of the operator.</summary>
    private static readonly TimeSpan _clockMargin = TimeSpan.FromSeconds(5);

    /// <summary>A hash of the token. Users can edit the Secret, so they must not be able to name another token's accessor there.</summary>
    public string Accessor => new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(Token)).AsSpan(0, 16)).ToString();

    public static TokenSecret Issue(DateTime now) => new(
        new Guid(RandomNumberGenerator.GetBytes(16)).ToString(), WholeSeconds(now));

    /// <summary>The token that a resource should have. A Secret from a backup never brings back a rotated or revoked one.</summary>
    /// <param name="stored">The resource's tokens in Consul.</param>
    /// <returns>Null if a new token is needed.</returns>
    public static TokenSecret? Current(V1Secret? secret, ConsulToken resource, IReadOnlyList<AclToken> stored)
    {
        if (secret is null || Read(secret) is not { } read)
        {
            return null;
        }

        if (NamedObjects.IsOwnedBy(secret, resource))
        {
            return read.IsFromBackup(resource, stored) ? Recover(read, resource.Status, stored) : read;
        }

        // An owner that is still named has been deleted, which revokes its token.
        return secret.Metadata.OwnerReferences is { Count: > 0 } ? null : Recover(read, resource.Status, stored);
    }

    /// <returns>Null if the Secret has no usable token.</returns>
    public static TokenSecret? Read(V1Secret? secret)
    {
        if (secret is null || !Guid.TryParseExact(secret.Entry(TokenEntry), "D", out Guid token))
        {
            return null;
        }

        bool hasTime = DateTime.TryParseExact(
            secret.Metadata.Annotation(IssuedAnnotation),
            TimeFormat,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal,
            out DateTime issuedAt);
        return new TokenSecret(
            token.ToString(),
            hasTime ? issuedAt : secret.Metadata.CreationTimestamp.GetValueOrDefault(),
            secret.Metadata.Annotation(PreviousAnnotation));
    }

    public V1Secret ToSecret(V1ObjectMeta metadata, ClientSettings client)
    {
        metadata.Annotations = Annotations()
            .Where(one => one.Value is not null)
            .ToDictionary(one => one.Name, one => one.Value!, StringComparer.Ordinal);
        return new V1Secret
        {
            Metadata = metadata,
            Data = Secrets.Data([.. Entries(client).Where(one => one.Value is not null).Select(one => (one.Name, one.Value!))]),
        };
    }

    public bool IsIn(V1Secret secret, ClientSettings client) =>
        Entries(client).All(one => secret.Entry(one.Name) == one.Value)
        && Annotations().All(one => secret.Metadata.Annotation(one.Name) == one.Value);

    /// <summary>A merge patch that puts the token into an existing Secret.</summary>
    public JsonObject ToPatch(ClientSettings client)
    {
        var annotations = new JsonObject();
        foreach ((string name, string? value) in Annotations())
        {
            annotations[name] = value;
        }

        var data = new JsonObject();
        foreach ((string name, string? value) in Entries(client))
        {
            data[name] = value is null ? null : Convert.ToBase64String(Encoding.UTF8.GetBytes(value));
        }

        return new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = annotations }, ["data"] = data };
    }

    /// <summary>Keeps the token out of logs and messages.</summary>
    public override string ToString() => Accessor;

    /// <summary>Keeps the token that Consul has, because running pods use it.</summary>
    private static TokenSecret? Recover(TokenSecret restored, ConsulTokenStatus? status, IReadOnlyList<AclToken> stored)
    {
        AclToken[] newestFirst = [.. stored.OrderByDescending(CreateTimeOf).ThenByDescending(token => token.CreateIndex)];
        if (newestFirst is not [var valid, ..])
        {
            return null;
        }

        // Consul itself may be from a snapshot that is older than the status.
        if (status?.IssuedAt is { } reportedAt && valid.AccessorID != status.AccessorId && !IsNewer(valid, reportedAt))
        {
            return null;
        }

        if (valid.AccessorID == restored.Accessor)
        {
            return restored;
        }

        // The Secret may be newer than Consul's snapshot too. Then it shows that Consul's token has been replaced.
        if (restored.IssuedAt - CreateTimeOf(valid) > _clockMargin)
        {
            return null;
        }

        string? previous = newestFirst.FirstOrDefault(token => token != valid)?.AccessorID;
        var recovered = new TokenSecret(valid.SecretID ?? "", WholeSeconds(CreateTimeOf(valid)), previous);
        return recovered.Accessor == valid.AccessorID ? recovered : null;
    }

    private static bool IsNewer(AclToken token, DateTime issuedAt) => CreateTimeOf(token) - issuedAt > _clockMargin;

    private static DateTime CreateTimeOf(AclToken token) =>
        DateTimeOffset.Parse(token.CreateTime, CultureInfo.InvariantCulture).UtcDateTime;

    private static DateTime WholeSeconds(DateTime time) => time.AddTicks(-(time.Ticks % TimeSpan.TicksPerSecond));

    /// <summary>A token that Consul merely lacks is not: that follows a crash, a restore of Consul, or an edit of the Secret.</summary>
    private bool IsFromBackup(ConsulToken resource, IReadOnlyList<AclToken> stored)
    {
        string? reported = resource.Status?.AccessorId;
        if (Accessor != reported && IssuedAt < (resource.Status?.IssuedAt ?? resource.Metadata.CreationTimestamp))
        {
            return true;
        }

        // After a restore of etcd, the status is as old as the Secret, and only Consul knows the token's successor.
        return stored.All(token => token.AccessorID != Accessor)
            && stored.Any(token => token.AccessorID != reported && IsNewer(token, IssuedAt));
    }

    private (string Name, string? Value)[] Entries(ClientSettings client) =>
    [
        (TokenEntry, Token), ("CONSUL_HTTP_TOKEN", Token), ("CONSUL_HTTP_ADDR", client.Address),
        (ClusterCertificates.CaBundleEntry, client.TrustedCas),
    ];

    private (string Name, string? Value)[] Annotations() =>
        [(IssuedAnnotation, IssuedAt.ToString(TimeFormat, CultureInfo.InvariantCulture)), (PreviousAnnotation, PreviousAccessor)];
}

/// <summary>How a pod reaches the cluster's API.</summary>
/// <param name="TrustedCas">In PEM; null without TLS.</param>
internal sealed record ClientSettings(string Address, string? TrustedCas);
