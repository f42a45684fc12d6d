using K8sConsul.Acl;
using K8sConsul.Agent.Configuration;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Mesh;
using K8sConsul.Server.MeshCatalog;

namespace K8sConsul.Agent.Proxies;

/// <summary>Decides one connection for a native service or another proxy, which has verified the caller's certificate itself.</summary>
internal sealed class AuthorizeEndpoint(Func<RuntimeConfig> config, ProxyInputSource source)
{
    private const int BodyBytesMax = 64 * 1024;

    public IEnumerable<ApiRoute> Routes()
    {
        var writesTarget = Permission.CheckedByHandler(AclAccess.Write, AclResource.Service);
        ApiOperation authorize = new ApiOperation("POST", ApiScope.Agent, writesTarget, AuthorizeAsync).AsRead();
        yield return new ApiRoute("/v1/agent/connect/authorize", authorize)
        {
            BodyBytesMax = BodyBytesMax,
        };
    }

    private async ValueTask<ApiResponse> AuthorizeAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        (string target, string caller) = Decode(request);
        request.Authorizer.Demand(AclAccess.Write, AclResource.Service, target);
        var query = new ProxyQuery(target) { DefaultPolicy = config().Mesh.DefaultIntentionPolicy };
        ProxyInput input = await source.ReadIntentionsAsync(request, query, caller, cancellationToken).ConfigureAwait(false);
        IEnumerable<ServiceIntentionsEntry> entries = input.Entries.Cast<ServiceIntentionsEntry>();
        IntentionDecision decision = IntentionSet.Find(target, entries, input.AllowsByDefault, caller).Connection;
        return ApiResponse.Json(request, json =>
        {
            json.BeginObject();
            json.Name("Authorized"u8);
            json.Bool(decision.Allowed);
            json.Name("Reason"u8);
            json.String(ReasonOf(decision, config().Acl));
            json.EndObject();
        });
    }

    private static string ReasonOf(IntentionDecision decision, AclConfig acl) => decision.Intention switch
    {
        { Permissions.Count: > 0 } intention => "Matched L7 intention: " + intention.Describe(),
        { } intention => "Matched L4 intention: " + intention.Describe(),
        null when !acl.Enabled && decision.Allowed => "ACLs disabled, access is allowed by default",
        null when acl.Enabled && decision.Allowed == (acl.DefaultPolicy == "allow") => "Default behavior configured by ACLs",
        null => "Default intention policy",
    };

    private static (string Target, string Caller) Decode(ApiRequest request)
    {
        (string target, string uri) = (string.Empty, string.Empty);
        try
        {
            foreach ((string name, GoJsonValue value) in JsonDecode.Object(request.Body.Span, "structs.ConnectAuthorizeRequest").Members)
            {
                (target, uri) = name.ToLowerInvariant() switch
                {
                    "target" => (JsonDecode.Text(value, "ConnectAuthorizeRequest.Target"), uri),
                    "clientcerturi" => (target, JsonDecode.Text(value, "ConnectAuthorizeRequest.ClientCertURI")),
                    "clientcertserial" => (target, uri),
                    _ => throw JsonDecode.Unknown(name),
                };
            }
        }
        catch (GoJsonException error)
        {
            throw Refused("Request decode failed: " + error.Message);
        }

        return target.Length == 0 ? throw Refused("Target service must be specified")
            : !SpiffeId.TryParse(uri, out SpiffeId? id) ? throw Refused("ClientCertURI not a valid Connect identifier")
            : id.Kind != SpiffeKind.Service ? throw Refused("ClientCertURI not a valid Service identifier")
            : (target, id.Name);

        static ApiRefusedException Refused(string reason) => ApiRefusedException.BadRequest("Bad request: " + reason);
    }
}
