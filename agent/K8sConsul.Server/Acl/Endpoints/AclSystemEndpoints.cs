using System.Globalization;
using System.Text;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Server.Acl.Replication;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Reading;
using K8sConsul.State.Acl;
using K8sConsul.Timing;

namespace K8sConsul.Server.Acl.Endpoints;

/// <summary>The endpoints of the ACL system as a whole: bootstrap, replication status, rule translation and permission checks.</summary>
/// <param name="reader">The state.</param>
/// <param name="log">Commits the bootstrap token.</param>
/// <param name="authorizers">Resolves tokens to their permissions.</param>
/// <param name="dataDirectory">
/// The directory in which an operator puts the reset file to allow another bootstrap; null with <c>-dev</c>.
/// </param>
/// <param name="time">The clock.</param>
/// <param name="datacenter">This server's datacenter.</param>
/// <param name="replication">The progress of ACL replication from the primary datacenter.</param>
public sealed class AclSystemEndpoints(
    StateReader reader, ICommandLog log, TokenAuthorizers authorizers, string? dataDirectory, TimeProvider time, string datacenter, ReplicationStatus replication)
{
    /// <summary>
    /// A client agent asks here what the request's token grants, so that it can authorize requests about its local services. The HTTP port
    /// does not serve this path.
    /// </summary>
    public const string GrantsPath = "/v1/internal/acl/grants";

    private const string ResetFile = "acl-bootstrap-reset";

    private const int QuestionsMax = 64;

    private readonly LongWork _disk = new();

    /// <summary>
    /// PUT: creates the first token. The request needs no token, and may supply the secret, which is useful for automation.
    /// </summary>
    internal async ValueTask<ApiResponse> BootstrapAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string secret = SecretOf(request);
        ulong bootstrapped = reader.Current.AclBootstrapIndex;
        string? resetFile = dataDirectory is null ? null : Path.Combine(dataDirectory, ResetFile);
        ulong resetIndex = bootstrapped > 0 && resetFile is not null
            ? await _disk.QueueAsync(() => ReadReset(resetFile), cancellationToken).ConfigureAwait(false)
            : 0;
        if (bootstrapped > 0 && resetIndex != bootstrapped)
        {
            throw BootstrapRefusal(bootstrapped);
        }

        TokenRecord token = AclReconciler.Management(
            secret.Length > 0 ? secret : Uuid.Create(), "Bootstrap Token (Global Management)", time.GetUtcNow());
        ApplyOutcome outcome = await log.ApplyAsync(new AclBootstrapCommand(token, bootstrapped > 0 ? resetIndex : 0)).ConfigureAwait(false);
        if (outcome.Result.Refused is not null)
        {
            // A concurrent request has bootstrapped first.
            throw BootstrapRefusal(reader.Current.AclBootstrapIndex);
        }

        if (bootstrapped > 0 && resetFile is not null)
        {
            await _disk.QueueAsync(() => File.Delete(resetFile), CancellationToken.None).ConfigureAwait(false);
        }

        TokenRecord stored = reader.Current.AclToken(token.AccessorId).Token ?? token;
        return ApiResponse.Json(request, json =>
        {
            // Clients from before Consul 1.4 look for the secret here.
            json.BeginObject();
            json.Name("ID"u8);
            json.String(stored.SecretId);
            AclJson.WriteTokenFields(json, stored, stored.SecretId);
            json.EndObject();
        }).WithToken(TokenAuthorizers.IdentityOf(stored));
    }

    /// <summary>GET: the progress of ACL replication from the primary datacenter. The primary itself replicates nothing.</summary>
    internal ValueTask<ApiResponse> ReplicationAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        // This endpoint never blocks, but it refuses invalid read parameters as other reads do.
        _ = ReadOptions.Parse(request);
        return new ValueTask<ApiResponse>(ApiResponse.Json(request, json => Write(json, replication.Now)));
    }

    private void Write(GoJsonWriter json, ReplicationProgress progress)
    {
        json.BeginObject();
        json.Name("Enabled"u8);
        json.Bool(authorizers.Options.HasPrimaryElsewhere);
        json.Name("Running"u8);
        json.Bool(progress.IsRunning);
        json.Name("SourceDatacenter"u8);
        json.String(authorizers.Options.PrimaryDatacenter);
        json.Name("ReplicationType"u8);
        json.String(!authorizers.Options.HasPrimaryElsewhere ? string.Empty : authorizers.Options.ReplicatesTokens ? "tokens" : "policies");
        json.Name("ReplicatedIndex"u8);
        json.Number(progress.IndexOf(ReplicatedKind.Policies));
        json.Name("ReplicatedRoleIndex"u8);
        json.Number(progress.IndexOf(ReplicatedKind.Roles));
        json.Name("ReplicatedTokenIndex"u8);
        json.Number(progress.IndexOf(ReplicatedKind.Tokens));
        json.Name("LastSuccess"u8);
        json.String(TextOf(progress.LastSuccess));
        json.Name("LastError"u8);
        json.String(TextOf(progress.LastError));
        json.EndObject();
    }

    /// <summary>POST: translates rules from the syntax before Consul 1.4 to the current syntax.</summary>
    internal ValueTask<ApiResponse> TranslateAsync(ApiRequest request, CancellationToken cancellationToken) =>
        LegacyRules.TryTranslate(Encoding.UTF8.GetString(request.Body.Span), out string rules, out string error)
            ? new(ApiResponse.Bytes(200, "text/plain; charset=utf-8", Encoding.UTF8.GetBytes(rules)))
            : throw ApiRefusedException.BadRequest("Bad request: " + error);

    /// <summary>
    /// POST: checks a list of permissions against the caller's token. User interfaces use this to decide which actions to offer.
    /// </summary>
    internal ValueTask<ApiResponse> AuthorizeAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        List<(string Resource, string Access, string Segment)> questions;
        try
        {
            questions = [.. GoJsonParser.ParseRequest(request.Body.Span).Items.Select(Question)];
        }
        catch (GoJsonException error)
        {
            throw ApiRefusedException.BadRequest("Bad request: Failed to decode request body: " + error.Message);
        }

        if (questions.Count > QuestionsMax)
        {
            throw ApiRefusedException.BadRequest(
                string.Create(CultureInfo.InvariantCulture, $"Bad request: Refusing to process more than {QuestionsMax} authorizations at once"));
        }

        List<bool> answers = questions.ConvertAll(question => request.Authorizer.May(AccessOf(question.Access), ResourceOf(question.Resource), question.Segment));
        return new(ApiResponse.Json(request, json =>
        {
            json.BeginArray();
            for (int i = 0; i < questions.Count; i++)
            {
                json.BeginObject();
                json.Name("Resource"u8);
                json.String(questions[i].Resource);
                if (questions[i].Segment.Length > 0)
                {
                    json.Name("Segment"u8);
                    json.String(questions[i].Segment);
                }

                json.Name("Access"u8);
                json.String(questions[i].Access);
                json.Name("Allow"u8);
                json.Bool(answers[i]);
                json.EndObject();
            }

            json.EndArray();
        }));
    }

    /// <summary>GET: the request's token as a <see cref="ResolvedToken"/>.</summary>
    internal ValueTask<ApiResponse> GrantsAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        ResolvedToken? token = authorizers.ResolveFor(request.Token, request.IsFromRemoteDatacenter ? request.Source.Datacenter : datacenter);
        if (token is null && request.Token.Length == 0)
        {
            token = new ResolvedToken(TokenRecord.AnonymousAccessor, request.Authorizer.RuleSets, ExpiresIn: null);
        }

        if (token is not null)
        {
            return new(ApiResponse.Json(request, token.Write));
        }

        if (authorizers.Options.HasPrimaryElsewhere)
        {
            return new(ApiResponse.ForwardTo(authorizers.Options.PrimaryDatacenter));
        }

        throw AclDenial.UnknownToken;
    }

    /// <summary>Formats a time in whole seconds, as Consul does. The year 1 means never.</summary>
    private static string TextOf(DateTimeOffset? moment) =>
        moment is { } known ? known.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture) : "0001-01-01T00:00:00Z";

    private static ApiRefusedException BootstrapRefusal(ulong index) =>
        AclDenial.Deny(string.Create(CultureInfo.InvariantCulture, $"ACL bootstrap no longer allowed (reset index: {index})"));

    private static string SecretOf(ApiRequest request)
    {
        if (request.Body.IsEmpty)
        {
            return string.Empty;
        }

        try
        {
            string secret = string.Empty;
            foreach ((string name, GoJsonValue value) in JsonDecode.Object(request.Body.Span, "structs.ACLInitialTokenBootstrapRequest").Members)
            {
                secret = string.Equals(name, "BootstrapSecret", StringComparison.OrdinalIgnoreCase)
                    ? JsonDecode.Text(value, "BootstrapSecret")
                    : AclBody.IgnoreOrRefuseField(secret, name, value);
            }

            return secret.Length == 0 || Uuid.Parse(secret) is null
                ? secret
                : throw ApiRefusedException.BadRequest("Bad request: BootstrapSecret is not a valid UUID");
        }
        catch (GoJsonException error)
        {
            throw ApiRefusedException.BadRequest("Bad request: Request decoding failed: " + error.Message);
        }
    }

    /// <returns>The index in the reset file; zero if the file is missing or does not hold a number.</returns>
    private static ulong ReadReset(string file) =>
        File.Exists(file) && ulong.TryParse(File.ReadAllText(file).Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out ulong index)
            ? index
            : 0;

    private static (string Resource, string Access, string Segment) Question(GoJsonValue item)
    {
        (string Resource, string Access, string Segment) question = (string.Empty, string.Empty, string.Empty);
        foreach ((string name, GoJsonValue value) in JsonDecode.Members(item, "[]", "structs.ACLAuthorizationRequest"))
        {
            switch (name.ToLowerInvariant())
            {
                case "resource":
                    question.Resource = JsonDecode.Text(value, "ACLAuthorizationRequest.Resource");
                    break;
                case "access":
                    question.Access = JsonDecode.Text(value, "ACLAuthorizationRequest.Access");
                    break;
                case "segment":
                    question.Segment = JsonDecode.Text(value, "ACLAuthorizationRequest.Segment");
                    break;
                default:
                    break;
            }
        }

        return question;
    }

    private static AclResource ResourceOf(string text) =>
        Enum.TryParse(text, ignoreCase: true, out AclResource resource) && string.Equals(text, resource.ToString(), StringComparison.OrdinalIgnoreCase)
            ? resource
            : throw ApiRefusedException.BadRequest($"Bad request: Invalid ACL resource requested: {GoText.Quote(text)}");

    private static AclAccess AccessOf(string text) => text switch
    {
        "read" => AclAccess.Read,
        "list" => AclAccess.List,
        "write" => AclAccess.Write,
        _ => throw ApiRefusedException.BadRequest($"Bad request: Invalid access level for the ACL authorization requested: {GoText.Quote(text)}"),
    };
}
