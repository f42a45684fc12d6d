using System.Security.Cryptography;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Settings;
using K8sConsul.State.Joining;
using K8sConsul.State.Radix;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Joining;

/// <summary>Creates, lists and deletes join tokens.</summary>
internal sealed partial class JoinTokenEndpoints(ServerContext server, ClusterParts cluster)
{
    private readonly ILogger<JoinTokenEndpoints> _logger = server.Loggers.CreateLogger<JoinTokenEndpoints>();

    /// <summary>PUT: responds with the token's text, which cannot be read again. A server token is not signed yet.</summary>
    public async ValueTask<ApiResponse> CreateAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        JoinTokenRequest wish = JoinJson.Decode(request, JoinJson.Default.JoinTokenRequest);
        byte[] secret = RandomNumberGenerator.GetBytes(JoinToken.SecretBytes);
        JoinTokenRecord record = RecordOf(wish, secret);
        TimeSpan ttl = TtlOf(wish, record.Role);
        JoinToken token = TokenOf(wish, record, secret);

        DateTimeOffset now = await server.Clock.StartOfTtlAsync(cancellationToken).ConfigureAwait(false);
        record = record with { CreateTime = now, ExpirationTime = now + ttl };
        var command = new JoinTokenCommand(record);
        FormatVersion version = command.RequiredVersion();
        string? warning = server.Store.Current.Knows(version) ? null : FormatTexts.NoWayBack(version);
        if ((await server.Log.ApplyAsync(command).ConfigureAwait(false)).Result.Refused is { } refused)
        {
            throw Invalid(refused);
        }

        LogCreated(record.Id, record.Role, record.ExpirationTime);
        return GeneratedJson.Respond(request, JoinTokenInfo.Of(record) with { Token = token.Encode() }, JoinJson.Default.JoinTokenInfo)
            .WithWarnings([warning, .. SurvivorsOf(record)]);
    }

    /// <summary>GET: in the order of their creation.</summary>
    public ValueTask<ApiResponse> ListAsync(ApiRequest request, CancellationToken cancellationToken) => server.Reader.ReadAsync(
        request,
        static (view, watches) => view.Whole.JoinTokens(watches),
        tokens => GeneratedJson.Respond(request, Describe(tokens), JoinJson.Default.JoinTokenInfoArray),
        tellConsistency: false,
        cancellationToken);

    /// <summary>DELETE: the machines that have joined with the token stay.</summary>
    public async ValueTask<ApiResponse> DeleteAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string id = request.Argument;
        if (Uuid.Parse(id) is not null)
        {
            throw ApiRefusedException.BadRequest("The ID of a join token is a UUID");
        }

        // A command for nothing would raise the format version.
        await cluster.Gate.BecomeFreshAsync(cancellationToken).ConfigureAwait(false);
        if (server.Store.Current.JoinToken(id) is null)
        {
            return ApiResponse.Json(request, value: false).WithWarnings(ResponseWarnings.NothingDeleted("join token", id));
        }

        await server.Log.ApplyAsync(new JoinDeleteCommand([id], Nodes: [], UnchangedSince: 0)).ConfigureAwait(false);
        return ApiResponse.Json(request, value: true);
    }

    private static JoinTokenInfo[] Describe(RadixRange<JoinTokenRecord> tokens) =>
        [.. tokens.OrderBy(static token => token.CreateIndex).Select(JoinTokenInfo.Of)];

    private static JoinTokenRecord RecordOf(JoinTokenRequest wish, byte[] secret)
    {
        if (wish is { Reusable: true, Uses: not null } or { Uses: 0 })
        {
            throw Invalid("it is either reusable, or has a positive number of uses");
        }

        var record = new JoinTokenRecord
        {
            Id = Uuid.Create(),
            SecretHash = JoinToken.Hash(secret),
            Role = wish.Role ?? JoinRoles.Client,
            Description = wish.Description ?? string.Empty,
            UsesMax = wish.Reusable == true ? 0 : wish.Uses ?? 1,
            Prefix = wish.Prefix ?? string.Empty,
            Replace = wish.Replace ?? string.Empty,
        };
        return JoinTokenRules.FindError(record) is { } error ? throw Invalid(error) : record;
    }

    private static TimeSpan TtlOf(JoinTokenRequest wish, string role)
    {
        TimeSpan ttl = JoinTokenRules.DefaultTtl;
        if (wish.Ttl is { } text && !GoDuration.TryParse(text, out ttl, out _))
        {
            throw Invalid("the TTL must be a duration such as 30m or 720h");
        }

        return JoinTokenRules.FindTtlError(role, ttl) is { } error ? throw Invalid(error) : ttl;
    }

    /// <summary>A replacement deletes only the ACL token of the former machine's enrolment.</summary>
    private IEnumerable<string> SurvivorsOf(JoinTokenRecord record) => record.Replace.Length == 0
        ? []
        : NodeTokens.OutsideEnrolment(server.Store.Current, record.Replace, server.Options.Datacenter).Select(static accessor =>
            $"An ACL token of the former machine stays valid. Delete it with: consul acl token delete -accessor-id={accessor}");

    private JoinToken TokenOf(JoinTokenRequest wish, JoinTokenRecord record, byte[] secret)
    {
        JoinSettings settings = server.Options.Joining();

        // The leader need not have the CA's key. The server that a machine contacts does.
        if (JoinReadiness.FindLack(server.Options, settings, cluster.Gossip, givesCaKey: false) is { } lack)
        {
            throw ApiRefusedException.BadRequest($"Machines cannot join with a token, because the leader needs {lack}");
        }

        var token = new JoinToken
        {
            Id = record.Id,
            Datacenter = server.Options.Datacenter,
            Domain = settings.Domain,
            Addresses = wish.Addresses is { Count: > 0 } given
                ? [.. given.Select(static address => address ?? string.Empty)]
                : [.. JoinAddresses.ForToken(server, cluster)],
            Authorities = settings.Authorities,
            IsServer = record.Role == JoinRoles.Server,
            Secret = secret,
        };
        return token.FindError() is { } error ? throw Invalid(error) : token;
    }

    private static ApiRefusedException Invalid(string reason) => ApiRefusedException.BadRequest($"Invalid join token: {reason}");

    [LoggerMessage(1644, LogLevel.Information, "created a join token: id={Id} role={Role} expires={Expires:u}")]
    private partial void LogCreated(string id, string role, DateTimeOffset expires);
}
