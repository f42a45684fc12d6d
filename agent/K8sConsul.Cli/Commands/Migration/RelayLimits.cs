using K8sConsul.Server.Relaying;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>The part of <see cref="Readiness"/> that names what a client loses behind the relay, in either direction.</summary>
internal static class RelayLimits
{
    /// <summary>A relaying server may hold one blocking query for each watch of each of its clients.</summary>
    private const int PlainRequestsMin = 10_000;

    public static IEnumerable<Finding> BeforeMove(MigrationFacts seen) =>
    [
        .. OfMesh(seen, Severity.Note, "cannot move before the switch, because the relay gives it no certificates for the mesh"),
        .. OfSource(seen),
    ];

    public static IEnumerable<Finding> BeforeReturn(MigrationFacts seen) =>
    [
        .. OfMesh(
            seen,
            Severity.Loss,
            "its proxies and other services in the mesh get no more certificates or updates, and serve nothing after a restart, "
                + "until the node runs HashiCorp's Consul again"),
        .. OfSource(seen),
        Finding.Note(
            $"before you move a client back, make sure that its retry_join names HashiCorp's servers ({HostsOf(seen.TheirPeers)}); "
            + "with auto_encrypt, HashiCorp's client does not start if it names only ours"),
        Finding.Note("while the servers relay, external checks do not run and OIDC logins fail; docs/reference/relay.md has all limits"),
    ];

    private static IEnumerable<Finding> OfMesh(MigrationFacts seen, Severity severity, string text) => seen.Nodes
        .Where(static node => node.IsInMesh)
        .Select(node => Finding.About(severity, new ItemId(ItemId.NodeKind, node.Name), text));

    private static IEnumerable<Finding> OfSource(MigrationFacts seen)
    {
        if (seen.Theirs?.PlainRequestsMax is < PlainRequestsMin and int limit)
        {
            yield return Finding.Note(
                $"HashiCorp's server takes only {limit} requests at a time from a relaying server, so further watches notice changes late; "
                + "open its HTTPS port or raise limits.http_max_conns_per_client");
        }

        if (seen.Theirs?.RpcRate is { } rate)
        {
            yield return Finding.Note(FormattableString.Invariant($"HashiCorp's server has a limits.rpc_rate of {rate}, ")
                + "which all clients behind the relay share; remove it from the servers, and reload them");
        }

        if (seen.ServesIssuedCertificate || seen.Theirs is { AllowsAutoEncrypt: true })
        {
            yield return Finding.Note(
                "behind the relay, a client with auto_encrypt gets its certificate from a CA that /v1/connect/ca/roots does not list; "
                + "if programs use its HTTPS port, give it a cert_file that they trust");
        }
    }

    private static string HostsOf(IEnumerable<string> peers) =>
        string.Join(", ", peers.Select(SourceStatus.HostOf).Distinct(StringComparer.Ordinal));
}
