using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Server.Acl.Login;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Reading;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;
using K8sConsul.State.Radix;

namespace K8sConsul.Server.Acl.Endpoints;

/// <summary><c>/v1/acl/binding-rule…</c></summary>
public sealed class BindingRuleEndpoints(StateReader reader, ICommandLog log, TimeProvider time)
{
    internal ValueTask<ApiResponse> ListAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string method = request.Query["authmethod"];
        return reader.ReadAsync(
            request,
            static (state, watches) => state.Whole.AclBindingRules(watches),
            (RadixRange<BindingRuleRecord> rules) => ApiResponse.Json(request, json => RecordJson.WriteList(
                json,
                rules.Where(rule => method.Length == 0 || string.Equals(rule.AuthMethod, method, StringComparison.OrdinalIgnoreCase)),
                Write)),
            tellConsistency: false,
            cancellationToken);
    }

    internal ValueTask<ApiResponse> ReadAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string id = AclRequests.RequireId(request, "binding rule");
        return reader.ReadAsync(
            request,
            (state, watches) => state.Whole.AclBindingRule(id, watches),
            static rule => rule is null,
            rule => rule is null ? ApiResponse.EmptyWithStatus(404).WithoutMeta() : ApiResponse.Json(request, json => Write(json, rule)),
            tellConsistency: false,
            cancellationToken);
    }

    internal ValueTask<ApiResponse> CreateAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        BindingRuleRecord rule = Decode(request);
        return rule.Id.Length > 0
            ? throw ApiRefusedException.BadRequest("Bad request: Cannot specify the ID when creating a new binding rule")
            : StoreAsync(request, rule with { Id = Uuid.Create() });
    }

    internal ValueTask<ApiResponse> UpdateAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string id = AclRequests.RequireId(request, "binding rule");
        BindingRuleRecord rule = Decode(request);
        if (rule.Id.Length > 0 && !string.Equals(rule.Id, id, StringComparison.OrdinalIgnoreCase))
        {
            throw ApiRefusedException.BadRequest("Bad request: BindingRule ID in URL and payload do not match");
        }

        BindingRuleRecord present = reader.Current.AclBindingRule(id).Rule ?? throw ApiRefusedException.Failed($"cannot find binding rule {id}");
        return StoreAsync(request, rule with { Id = present.Id, AuthMethod = rule.AuthMethod.Length > 0 ? rule.AuthMethod : present.AuthMethod });
    }

    internal ValueTask<ApiResponse> DeleteAsync(ApiRequest request, CancellationToken cancellationToken) => AclRequests.DeleteAsync(
        log, request, CommandType.AclBindingRuleDelete, AclRequests.RequireId(request, "binding rule"), reader.Current);

    private async ValueTask<ApiResponse> StoreAsync(ApiRequest request, BindingRuleRecord rule)
    {
        string? wrong = rule.AuthMethod.Length == 0 ? "no AuthMethod is set"
            : rule.BindType.Length == 0 ? "no BindType is set"
            : rule.BindName.Length == 0 ? "no BindName is set"
            : rule.BindType == BindingRuleRecord.TemplatedPolicyType ? FindTemplateError(rule)
            : !BindTypes.All.Contains(rule.BindType)
                ? $"unknown BindType {GoText.Quote(rule.BindType)}"
            : rule.BindVariable.Length > 0 ? "BindVars can only be set when BindType is templated-policy"
            : null;
        if (wrong is not null)
        {
            throw ApiRefusedException.Failed("Invalid Binding Rule: " + wrong);
        }

        AuthMethodRecord record = reader.Current.AclAuthMethod(rule.AuthMethod).Method
            ?? throw ApiRefusedException.Failed($"cannot find auth method with name {GoText.Quote(rule.AuthMethod)}");
        var method = AuthMethod.Of(record, time);
        if (rule.Selector.Length > 0)
        {
            method.Validate(rule.Selector);
        }

        _ = Login.Template.Replace(rule.BindName, Known);
        _ = Login.Template.Replace(rule.BindVariable, Known);
        await AclRequests.StoreAsync(log, rule).ConfigureAwait(false);
        BindingRuleRecord stored = reader.Current.AclBindingRule(rule.Id).Rule ?? rule;
        return ApiResponse.Json(request, json => Write(json, stored));

        string? Known(string name) => method.Variables.Contains(name, StringComparer.Ordinal) ? "x" : null;
    }

    /// <summary>
    /// Validates a rule that binds a templated policy. A template name that contains placeholders cannot be checked until login, and
    /// neither can the values of placeholders in the template's variable.
    /// </summary>
    private static string? FindTemplateError(BindingRuleRecord rule) =>
        rule.BindName.Contains("${", StringComparison.Ordinal) ? null
        : PolicyTemplate.Find(rule.BindName) is not { } template ? $"no such templated policy {GoText.Quote(rule.BindName)}"
        : template.FindError(rule.BindVariable.Replace("${", string.Empty, StringComparison.Ordinal));

    private static BindingRuleRecord Decode(ApiRequest request) => AclRequests.Decode(request, "BindingRule decoding failed", Read);

    private static BindingRuleRecord Read(ReadOnlySpan<byte> body)
    {
        var rule = new BindingRuleRecord { Id = string.Empty };
        foreach ((string name, GoJsonValue value) in JsonDecode.Object(body, "structs.ACLBindingRule").Members)
        {
            rule = name.ToLowerInvariant() switch
            {
                "id" => rule with { Id = JsonDecode.Text(value, "ACLBindingRule.ID") },
                "description" => rule with { Description = JsonDecode.Text(value, "ACLBindingRule.Description") },
                "authmethod" => rule with { AuthMethod = JsonDecode.Text(value, "ACLBindingRule.AuthMethod") },
                "selector" => rule with { Selector = JsonDecode.Text(value, "ACLBindingRule.Selector") },
                "bindtype" => rule with { BindType = JsonDecode.Text(value, "ACLBindingRule.BindType") },
                "bindname" => rule with { BindName = JsonDecode.Text(value, "ACLBindingRule.BindName") },
                "bindvars" => rule with { BindVariable = AclBody.TemplateVariables(value) },
                _ => AclBody.IgnoreOrRefuseField(rule, name, value),
            };
        }

        return rule;
    }

    private static void Write(GoJsonWriter json, BindingRuleRecord rule)
    {
        json.BeginObject();
        json.Name("ID"u8);
        json.String(rule.Id);
        json.Name("Description"u8);
        json.String(rule.Description);
        json.Name("AuthMethod"u8);
        json.String(rule.AuthMethod);
        json.Name("Selector"u8);
        json.String(rule.Selector);
        json.Name("BindType"u8);
        json.String(rule.BindType);
        json.Name("BindName"u8);
        json.String(rule.BindName);
        AclJson.WriteTemplateVariables(json, "BindVars"u8, rule.BindVariable);
        AclJson.WriteIndexes(json, rule);
        json.EndObject();
    }
}
