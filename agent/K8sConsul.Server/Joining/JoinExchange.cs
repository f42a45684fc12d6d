using System.Net;
using System.Text;
using System.Text.Json;
using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;
using K8sConsul.Server.Joining.Wire;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Settings;
using K8sConsul.State.Joining;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Joining;

/// <summary>
/// Answers a joining machine at the server that it has contacted. The leader enrols it. This server adds the gossip keys and the key of
/// the TLS CA, which therefore pass through no route and no log.
/// </summary>
/// <param name="api">Takes the enrolment to the leader.</param>
/// <param name="audit">Null if the agent has no audit log.</param>
internal sealed partial class JoinExchange(ServerContext server, ClusterParts cluster, IClusterApi api, ICallAudit? audit)
{
    /// <summary>A UUID, the least that is hard enough to guess.</summary>
    private const int AttemptLengthMin = Uuid.Length;

    private readonly ILogger<JoinExchange> _logger = server.Loggers.CreateLogger<JoinExchange>();

    /// <returns>Why this server reads no request now, or null.</returns>
    public async ValueTask<JoinRefusal?> FindClosureAsync(CancellationToken cancellationToken)
    {
        // A server that is behind may not have the first token yet.
        if (!server.Store.Current.HasJoinTokens && !await cluster.Gate.TryBecomeFreshAsync(cancellationToken).ConfigureAwait(false))
        {
            return new JoinRefusal { Reason = "the server has no leader", IsTemporary = true };
        }

        return server.Store.Current.HasJoinTokens ? null : new JoinRefusal { Reason = EnrolmentRule.UnknownToken };
    }

    public async Task<JoinReply> AnswerAsync(JoinRequest request, IPEndPoint sender, CancellationToken cancellationToken)
    {
        JoinSettings settings = server.Options.Joining();
        ApiRequest call = CallOf(request, sender);
        ICallAudit? log = audit is not null && audit.Takes(call) ? audit : null;
        call.IsAudited = log is not null;
        if (FindOwnRefusal(request, settings) is { } own)
        {
            log?.Record(call, sender, 403);
            return Refuse(request, sender, own);
        }

        using ApiResponse response = log is null
            ? await api.InvokeAsync(call, cancellationToken).ConfigureAwait(false)
            : await log.InvokeAsync(api, call, sender, cancellationToken).ConfigureAwait(false);
        string body = Encoding.UTF8.GetString(response.Body.Span);
        if (response.Status != 200)
        {
            return Refuse(request, sender, new JoinRefusal { Reason = body, IsTemporary = response.Status is 429 or >= 500 });
        }

        LogJoined(request.Node, RoleOf(request), request.TokenId, sender);
        return new JoinReply
        {
            AgentToken = body,
            GossipKeys = { cluster.Gossip.Keys() },
            GossipAddresses = { JoinAddresses.ForRetryJoin(server, cluster) },
            ServerAddresses = { JoinAddresses.OfServers(cluster) },
            CaCertificates = string.Concat(settings.Authorities.Select(JoinToken.ToPem)),
            CaKey = request.IsServer ? settings.CaKey : string.Empty,
            MinQuorum = (uint)(server.Store.Current.Autopilot?.MinQuorum ?? 0),
        };
    }

    private static string RoleOf(JoinRequest request) => request.IsServer ? JoinRoles.Server : JoinRoles.Client;

    /// <summary>What only this server can check. It comes first, so that it spends no token.</summary>
    private JoinRefusal? FindOwnRefusal(JoinRequest request, JoinSettings settings)
    {
        if (request.Secret.Length != JoinToken.SecretBytes || request.Attempt.Length < AttemptLengthMin)
        {
            return new JoinRefusal { Reason = "the request is malformed" };
        }

        if (JoinReadiness.FindLack(server.Options, settings, cluster.Gossip, request.IsServer) is { } lack)
        {
            return new JoinRefusal { Reason = $"this server cannot admit the machine, because it needs {lack}", IsTemporary = true };
        }

        if (request.IsServer
            && !JoinSignature.IsValid(request.Secret.Span, request.Signature.Span, settings.Authorities, new PemText(settings.CaKey!)))
        {
            return new JoinRefusal
            {
                Reason = "the server token is not signed with the key of the TLS CA. "
                    + "Create it on a server, with \"consul cluster token create -server\"",
            };
        }

        return null;
    }

    private ApiRequest CallOf(JoinRequest request, IPEndPoint sender)
    {
        var body = new EnrolBody(request.TokenId, request.Secret.ToByteArray(), RoleOf(request), request.Node, request.Attempt)
        {
            FormerAgentToken = request.FormerAgentToken,
        };
        return new ApiRequest
        {
            Method = "POST",
            Path = JoinPaths.Enrol,
            Body = JsonSerializer.SerializeToUtf8Bytes(body, JoinJson.Default.EnrolBody),
            Source = server.Source with { ClientAddress = sender.ToString() },
        };
    }

    private JoinReply Refuse(JoinRequest request, IPEndPoint sender, JoinRefusal refusal)
    {
        string node = PrintableText.Line(request.Node[..Math.Min(request.Node.Length, JoinTokenRules.NameLengthMax)]);
        LogRefused(node, sender, refusal.Reason);
        return new JoinReply { Refusal = refusal };
    }

    [LoggerMessage(1642, LogLevel.Information, "admitted a machine: node={Node} role={Role} join_token={JoinToken} from={From}")]
    private partial void LogJoined(string node, string role, string joinToken, IPEndPoint from);

    [LoggerMessage(1643, LogLevel.Warning, "refused a machine that asked to join: node={Node} from={From} error={Error}")]
    private partial void LogRefused(string node, IPEndPoint from, string error);
}
