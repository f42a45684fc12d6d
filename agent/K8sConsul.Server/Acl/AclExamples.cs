using K8sConsul.Api;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Server.Acl;

internal static class AclExamples
{
    private const string Rules = """ "Rules": "key \"[item]\" { policy = \"read\" }" """;
    private const string Policy = $$"""{"Name": "[new]-[item]", {{Rules}} }""";
    private const string LegacyToken = $$"""{"ID": "[new]", "Name": "a", "Type": "client", {{Rules}} }""";
    private const string Rule = """{"AuthMethod": "[method.body.Name]", "BindType": "service", "BindName": "[item]"}""";

    private const string Grants = """
        "Policies": [{"ID": "[policy.response.ID]"}], "ServiceIdentities": [{"ServiceName": "[item]"}],
        "NodeIdentities": [{"NodeName": "[item]", "Datacenter": "dc1"}],
        "TemplatedPolicies": [{"TemplateName": "builtin/service", "TemplateVariables": {"Name": "[item]"}}]
        """;

    private const string Role = $$"""{"Name": "[new]-[item]", {{Grants}} }""";
    private const string Token = $$"""{"Roles": [{"ID": "[role.response.ID]"}], {{Grants}} }""";

    private const string Method = """
        {"Name": "[new]", "Type": "jwt", "MaxTokenTTL": "1h",
         "Config": {"JWTValidationPubKeys": ["[jwtkey]"], "BoundAudiences": ["consul"], "ClaimMappings": {"sub": "subject"},
           "ClockSkewLeeway": "1m"}}
        """;

    public static RequestExample[] Bootstrap => [NewToken(string.Empty, """{"BootstrapSecret": "[uuid]"}""")];

    public static RequestExample[] CreateToken => [NewToken(string.Empty, Token) with { Name = "token", BodyType = typeof(AclToken) }];

    public static RequestExample[] UpdateToken =>
    [
        NewToken("[token.response.AccessorID]", Token) with { BodyType = typeof(AclToken) },
        NewToken("[token.response.AccessorID]/clone", """{"Description": "a"}"""),
    ];

    public static RequestExample[] DeleteToken => [new("[token.response.AccessorID]")];

    public static RequestExample[] CreateLegacyToken => [Legacy(string.Empty, LegacyToken) with { Name = "legacy" }];

    public static RequestExample[] UpdateLegacyToken => [Legacy(string.Empty, LegacyToken) with { After = ["legacy"] }];

    public static RequestExample[] CloneLegacyToken => [Legacy("[legacy.response.ID]", string.Empty)];

    public static RequestExample[] DestroyLegacyToken => [new("[legacy.response.ID]")];

    public static RequestExample[] CreatePolicy => [Record<AclPolicy>("policy", string.Empty, Policy) with { Name = "policy" }];

    public static RequestExample[] UpdatePolicy => [Record<AclPolicy>("policy", "[policy.response.ID]", Policy)];

    public static RequestExample[] DeletePolicy => [new("[policy.response.ID]") { After = ["token"] }];

    public static RequestExample[] CreateRole => [Record<AclRole>("role", string.Empty, Role) with { Name = "role" }];

    public static RequestExample[] UpdateRole => [Record<AclRole>("role", "[role.response.ID]", Role)];

    public static RequestExample[] DeleteRole => [new("[role.response.ID]") { After = ["token"] }];

    public static RequestExample[] CreateMethod => [AuthMethod(string.Empty) with { Name = "method" }];

    public static RequestExample[] UpdateMethod => [AuthMethod("[method.body.Name]")];

    public static RequestExample[] DeleteMethod => [new("[method.body.Name]") { After = ["login"] }];

    public static RequestExample[] CreateRule => [Record<AclBindingRule>("binding-rule", string.Empty, Rule) with { Name = "rule" }];

    public static RequestExample[] UpdateRule => [Record<AclBindingRule>("binding-rule", "[rule.response.ID]", Rule)];

    public static RequestExample[] DeleteRule => [new("[rule.response.ID]")];

    public static RequestExample[] Login =>
    [
        NewToken(string.Empty, """{"AuthMethod": "[method.body.Name]", "BearerToken": "[jwt]"}""") with
        {
            Name = "login",
            BodyType = typeof(AclLogin),
            After = ["rule"],
        },
    ];

    public static RequestExample[] Logout => [new() { Token = "[login.response.SecretID]" }];

    private static RequestExample Record<T>(string kind, string target, string body) =>
        At($"/v1/acl/{kind}/[response.ID]", target, body) with { BodyType = typeof(T) };

    private static RequestExample NewToken(string target, string body) => At("/v1/acl/token/[response.AccessorID]", target, body) with
    {
        Reads = ["/v1/acl/token/[response.AccessorID]", "/v1/acl/token/[response.AccessorID]?expanded"],
    };

    // The other types of methods call an identity provider.
    private static RequestExample AuthMethod(string target) =>
        At("/v1/acl/auth-method/[response.Name]", target, Method) with { BodyType = typeof(AclAuthMethod), Fixed = ["Type"] };

    private static RequestExample Legacy(string target, string body) => new(target, body)
    {
        Reads = ["/v1/acl/info/[response.ID]"],
        Deletes = ["PUT /v1/acl/destroy/[response.ID]"],
    };

    private static RequestExample At(string path, string target, string body) =>
        new(target, body) { Reads = [path], Deletes = [$"DELETE {path}"] };
}
