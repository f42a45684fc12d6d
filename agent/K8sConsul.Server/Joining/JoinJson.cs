using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.State.Joining;

namespace K8sConsul.Server.Joining;

/// <summary>Creates a join token. Null takes the default. An unknown field is refused, because it may be a restriction.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record JoinTokenRequest
{
    public string? Role { get; init; }

    public string? Description { get; init; }

    /// <summary>A Go duration.</summary>
    [JsonPropertyName("TTL")]
    public string? Ttl { get; init; }

    public int? Uses { get; init; }

    public bool? Reusable { get; init; }

    public string? Prefix { get; init; }

    public string? Replace { get; init; }

    /// <summary>Where machines reach the servers' RPC port. The default is the addresses of the live servers.</summary>
    public IReadOnlyList<string?>? Addresses { get; init; }
}

/// <summary>A join token in responses.</summary>
/// <param name="MaxUses">Zero for a reusable token.</param>
public sealed record JoinTokenInfo(
    [property: JsonPropertyName("ID")] string Id,
    string Role,
    string Description,
    DateTimeOffset CreateTime,
    DateTimeOffset ExpirationTime,
    int Uses,
    int MaxUses,
    string Prefix,
    string Replace)
{
    /// <summary>The text with the secret. Only the response that creates the token has it.</summary>
    public string? Token { get; init; }

    public static JoinTokenInfo Of(JoinTokenRecord token) => new(
        token.Id,
        token.Role,
        token.Description,
        token.CreateTime,
        token.ExpirationTime,
        token.Uses,
        token.UsesMax,
        token.Prefix,
        token.Replace);

    public override string ToString() => $"join token {Id}";
}

/// <summary>The response to the removal of a node.</summary>
/// <param name="Node">As the cluster spells it.</param>
/// <param name="WasEnrolled">Whether an enrolment was deleted, with its ACL token.</param>
/// <param name="IsMember">Whether gossip or the catalog still has the node, so that a force-leave must follow.</param>
/// <param name="OtherTokens">The accessor IDs of the remaining ACL tokens that were made for this node.</param>
public sealed record NodeRemoval(
    string Node, bool WasEnrolled, bool IsMember, bool IsAlive, bool IsServer, IReadOnlyList<string> OtherTokens)
{
    /// <summary>The ID of the token with which the machine joined, if it could join with it again.</summary>
    public string? UsableJoinToken { get; init; }
}

/// <summary>The body of <see cref="JoinPaths.Enrol"/>. It has the secrets and not their hashes, which every snapshot shows.</summary>
public sealed record EnrolBody(
    [property: JsonPropertyName("JoinTokenID")] string JoinTokenId, byte[] Secret, string Role, string Node, string Attempt)
{
    public string? FormerAgentToken { get; init; }

    public override string ToString() => $"enrolment of {Node}";
}

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNameCaseInsensitive = true,
    AllowDuplicateProperties = false,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    Converters = [typeof(GoTimeConverter)])]
[JsonSerializable(typeof(JoinTokenRequest))]
[JsonSerializable(typeof(JoinTokenInfo[]))]
[JsonSerializable(typeof(NodeRemoval))]
[JsonSerializable(typeof(EnrolBody))]
public sealed partial class JoinJson : JsonSerializerContext
{
    /// <exception cref="ApiRefusedException">400: the body is not such an object.</exception>
    internal static T Decode<T>(ApiRequest request, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(request.Body.IsEmpty ? "{}"u8 : request.Body.Span, type)
                ?? throw ApiRefusedException.BadRequest("Request decode failed: the body must be an object");
        }
        catch (JsonException mistake)
        {
            throw ApiRefusedException.BadRequest("Request decode failed: " + mistake.Message);
        }
    }
}
