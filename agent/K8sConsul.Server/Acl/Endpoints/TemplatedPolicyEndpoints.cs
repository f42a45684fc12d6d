using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.State.Acl;

namespace K8sConsul.Server.Acl.Endpoints;

/// <summary><c>/v1/acl/templated-polic…</c>. The templates are the same in every cluster, so no state is read.</summary>
internal static class TemplatedPolicyEndpoints
{
    /// <summary>Responds with a JSON object that has a member for each template.</summary>
    public static ValueTask<ApiResponse> ListAsync(ApiRequest request, CancellationToken cancellationToken) => new(ApiResponse.Json(request, static json =>
    {
        json.BeginObject();
        foreach (PolicyTemplate template in PolicyTemplate.All)
        {
            json.Name(template.Name);
            Write(json, template);
        }

        json.EndObject();
    }));

    public static ValueTask<ApiResponse> ReadAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        PolicyTemplate template = Find(request);
        return new(ApiResponse.Json(request, json => Write(json, template)));
    }

    /// <summary>
    /// Responds with the policy that the template would produce. It is not stored; its ID and name are derived from its content.
    /// </summary>
    public static ValueTask<ApiResponse> PreviewAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        PolicyTemplate template = Find(request);
        string variable = request.Body.IsEmpty ? string.Empty : AclRequests.Decode(request, "Templated policy decoding failed", AclBody.TemplateVariables);
        if (template.FindError(variable) is { } error)
        {
            throw ApiRefusedException.BadRequest("Bad request: " + error);
        }

        return new(ApiResponse.Json(request, json => AclJson.WritePolicy(json, Synthesize(template, variable, []), withRules: true)));
    }

    public static PolicyRecord Synthesize(PolicyTemplate template, string variable, IReadOnlyList<string> datacenters)
    {
        var policy = new PolicyRecord
        {
            Id = string.Empty,
            Name = string.Empty,
            Description = "synthetic policy generated from templated policy: " + template.Name,
            Rules = template.Render(variable),
            Datacenters = datacenters,
        };
        string id = Convert.ToHexStringLower(AclContents.Hashed(policy).Hash);
        return AclContents.Hashed(policy with { Id = id, Name = "synthetic-policy-" + id });
    }

    private static PolicyTemplate Find(ApiRequest request) =>
        request.Argument.Length == 0 ? throw ApiRefusedException.BadRequest("Bad request: Missing templated policy Name")
        : PolicyTemplate.Find(request.Argument) ?? throw new ApiRefusedException(404, $"Requested templated policy does not exist: {GoText.Quote(request.Argument)}");

    private static void Write(GoJsonWriter json, PolicyTemplate template)
    {
        json.BeginObject();
        json.Name("TemplateName"u8);
        json.String(template.Name);
        json.Name("Schema"u8);
        json.String(SchemaOf(template));
        json.Name("Template"u8);
        json.String(template.Rules);
        json.Name("Description"u8);
        json.String(template.Description);
        json.EndObject();
    }

    /// <summary>The JSON Schema of the template's variables; empty if it has none.</summary>
    private static string SchemaOf(PolicyTemplate template) => template.NameMeaning.Length == 0
        ? string.Empty
        : $$$"""{"type":"object","properties":{"name":{"type":"string","minLength":1,"description":"{{{template.NameMeaning}}}"}},"required":["name"]}""";
}
