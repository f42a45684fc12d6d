using K8sConsul.Api;
using K8sConsul.Server.Joining;
using K8sConsul.Server.Joining.Wire;

namespace K8sConsul.Server.Tests.Joining;

/// <summary>A machine that asks to join. Its requests are repetitions of each other.</summary>
internal sealed class Joiner(string node)
{
    public const string Root = "11111111-1111-1111-1111-111111111111";
    public const string GossipKey = "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s=";

    /// <summary>What servers need for joining, besides their certificates.</summary>
    public const string ServerSettings = $$"""
        encrypt = "{{GossipKey}}" verify_incoming_rpc = true verify_server_hostname = true auto_encrypt { allow_tls = true }
        acl { enabled = true default_policy = "deny" tokens { initial_management = "{{Root}}" agent = "{{Root}}" } }
        limits { rpc_handshake_timeout = "10m" }
        """;

    private readonly string _attempt = Uuid.Create();

    public string FormerAgentToken { get; init; } = string.Empty;

    /// <summary>The token in the response that has created it.</summary>
    public static JoinToken TokenOf(string response)
    {
        string text = (string)System.Text.Json.Nodes.JsonNode.Parse(response)!["Token"]!;
        return JoinToken.TryParse(text, out string error) ?? throw new InvalidOperationException(error);
    }

    public JoinRequest RequestOf(JoinToken token) => JoinProtocol.RequestOf(token, node, _attempt, FormerAgentToken);

    /// <param name="address">Null for the token's first.</param>
    public Task<JoinReply> AskAsync(JoinToken token, string? address = null) => JoinProtocol
        .AskAsync(address ?? token.Addresses[0], token, RequestOf(token), DateTimeOffset.UtcNow, TestContext.Current.CancellationToken)
        .InTimeAsync();

    public async Task<JoinReply> JoinAsync(JoinToken token)
    {
        JoinReply reply = await AskAsync(token);
        Assert.Null(reply.Refusal);
        return reply;
    }

    /// <summary>Asserts a final refusal, and that the reply has nothing else.</summary>
    public async Task RefusedAsync(JoinToken token, string reason)
    {
        JoinReply reply = await AskAsync(token);
        Assert.Contains(reason, reply.Refusal?.Reason, StringComparison.Ordinal);
        Assert.Equal(new JoinReply { Refusal = new JoinRefusal { Reason = reply.Refusal!.Reason } }, reply);
    }
}
