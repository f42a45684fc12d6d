using System.Globalization;
using K8sConsul.Go;

namespace K8sConsul.Cli.Commands.Cluster;

/// <summary>The text of <c>enrolled.hcl</c>. It has only settings that a user could write by hand.</summary>
internal static class EnrolledConfig
{
    /// <summary>The token's ID is no setting. As a comment it is replaced atomically with the settings.</summary>
    private const string JoinTokenComment = "# Join token: ";

    /// <returns>Empty if the lines name no token.</returns>
    public static string FindJoinTokenId(IEnumerable<string> lines) =>
        lines.FirstOrDefault(static line => line.StartsWith(JoinTokenComment, StringComparison.Ordinal))?[JoinTokenComment.Length..]
        ?? string.Empty;

    /// <summary>The text of <see cref="EnrolledPaths.Defaults"/>.</summary>
    public static string RenderDefaults(string backupFolder) => $$"""
        # Written by "consul cluster". Your own files in this folder override it.
        backup { path = {{Quote(backupFolder)}} }

        """;

    public static string Render(Enrolment enrolment, EnrolledPaths paths, string dataDirectory)
    {
        List<string> lines =
        [
            "# Written by \"consul cluster\", which may replace it. It contains secrets.",
            "# Put your own settings into other files. One whose name sorts after this one, such as local.hcl, overrides it.",
            $"datacenter = {Quote(enrolment.Datacenter)}",
            $"domain     = {Quote(enrolment.Domain)}",
            $"node_name  = {Quote(enrolment.Node)}",
            $"data_dir   = {Quote(dataDirectory)}",
            $"encrypt    = {Quote(enrolment.GossipKeys[0])}",
        ];
        if (enrolment.Bind.Length > 0)
        {
            lines.Add($"bind_addr  = {Quote(enrolment.Bind)}");
        }

        if (enrolment.RetryJoin.Count > 0)
        {
            lines.Add($"retry_join = [{string.Join(", ", enrolment.RetryJoin.Select(Quote))}]");
        }

        if (enrolment.JoinTokenId.Length > 0)
        {
            lines.Add(JoinTokenComment + enrolment.JoinTokenId);
        }

        lines.Add(Acl(enrolment));
        lines.Add(enrolment.IsServer ? Server(enrolment, paths) : Client(paths));
        return string.Join('\n', lines) + "\n";
    }

    private static string Acl(Enrolment enrolment) => $$"""

        acl {
          enabled        = true
          default_policy = "deny"
          tokens {
            agent          = {{Quote(enrolment.AgentToken)}}
            dns            = {{Quote(enrolment.AgentToken)}}
            agent_recovery = {{Quote(enrolment.RecoveryToken)}}
          }
        }
        """;

    private static string Server(Enrolment enrolment, EnrolledPaths paths) => $$"""

        server = true
        autopilot { min_quorum = {{enrolment.MinQuorum.ToString(CultureInfo.InvariantCulture)}} }
        auto_encrypt { allow_tls = true }
        tls {
          ca_key_file = {{Quote(paths.CaKey)}}
          defaults {
            ca_file         = {{Quote(paths.CaCertificates)}}
            verify_outgoing = true
          }
          internal_rpc {
            verify_incoming        = true
            verify_server_hostname = true
          }
        }
        """;

    private static string Client(EnrolledPaths paths) => $$"""

        server = false
        auto_encrypt {
          tls       = true
          follow_ca = true
        }
        tls {
          defaults {
            ca_file         = {{Quote(paths.CaCertificates)}}
            verify_outgoing = true
          }
          internal_rpc { verify_server_hostname = true }
        }
        """;

    private static string Quote(string text) => GoText.Quote(text);
}
