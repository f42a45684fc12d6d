using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Acl;

/// <summary>Policies that are made of a template, asked for and used at a running agent.</summary>
public sealed class TemplatedPolicyTests : IAsyncLifetime
{
    private const string Management = "11111111-1111-1111-1111-111111111111";

    private OurAgent _agent = null!;

    public async ValueTask InitializeAsync() => _agent = await OurAgent.StartAsync(
        $$"""acl { enabled = true default_policy = "deny" tokens { initial_management = "{{Management}}" agent = "{{Management}}" } }""", Management);

    public ValueTask DisposeAsync() => _agent.DisposeAsync();

    [Fact]
    public async Task Templates_are_listed_read_and_previewed()
    {
        JsonObject all = (await SendAsync("GET", "/v1/acl/templated-policies")).AsObject();
        Assert.Equal(["builtin/api-gateway", "builtin/dns", "builtin/node", "builtin/nomad-client", "builtin/nomad-server", "builtin/service"], all.Select(static member => member.Key));
        JsonNode service = await SendAsync("GET", "/v1/acl/templated-policy/name/builtin/service");
        Assert.Equal(all["builtin/service"]!.ToJsonString(), service.ToJsonString());
        Assert.Equal("name", (string?)JsonNode.Parse((string)service["Schema"]!)!["required"]![0]);
        Assert.Equal(string.Empty, (string?)all["builtin/dns"]!["Schema"]);

        JsonNode preview = await SendAsync("POST", "/v1/acl/templated-policy/preview/builtin/service", """{"Name":"api"}""");
        Assert.Equal("synthetic-policy-" + preview["ID"], (string?)preview["Name"]);
        Assert.Equal("synthetic policy generated from templated policy: builtin/service", (string?)preview["Description"]);
        Assert.StartsWith("service \"api\" { policy = \"write\" }\n", (string?)preview["Rules"], StringComparison.Ordinal);
        Assert.Equal(0, (int?)preview["CreateIndex"]);
        Assert.Contains("query_prefix", (string?)(await SendAsync("POST", "/v1/acl/templated-policy/preview/builtin/dns"))["Rules"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_token_registers_the_service_of_its_template_and_no_other()
    {
        JsonNode made = await SendAsync("PUT", "/v1/acl/token", """{"TemplatedPolicies":[{"TemplateName":"builtin/service","TemplateVariables":{"Name":"web"}}]}""");
        Assert.Equal("""[{"TemplateName":"builtin/service","TemplateVariables":{"Name":"web"}}]""", made["TemplatedPolicies"]!.ToJsonString());
        string secret = (string)made["SecretID"]!;
        Assert.Equal(HttpStatusCode.OK, await RegisterAsync("web", secret));
        Assert.Equal(HttpStatusCode.Forbidden, await RegisterAsync("db", secret));

        // A role is as good, and an update takes away what it does not name.
        await SendAsync("PUT", "/v1/acl/role", """{"Name":"db","TemplatedPolicies":[{"TemplateName":"builtin/service","TemplateVariables":{"Name":"db"},"Datacenters":["dc1"]}]}""");
        JsonNode changed = await SendAsync("PUT", $"/v1/acl/token/{made["AccessorID"]}", """{"Roles":[{"Name":"db"}]}""");
        Assert.Null(changed["TemplatedPolicies"]);
        Assert.Equal(HttpStatusCode.OK, await RegisterAsync("db", secret));
        Assert.Equal(HttpStatusCode.Forbidden, await RegisterAsync("web", secret));
    }

    [Fact]
    public async Task What_is_given_twice_is_stored_once()
    {
        JsonNode role = await SendAsync("PUT", "/v1/acl/role", """
            {"Name":"r","TemplatedPolicies":[{"TemplateName":"builtin/node","TemplateVariables":{"Name":"n"},"Datacenters":["dc2"]},{"TemplateName":"builtin/dns"},
            {"TemplateName":"builtin/node","TemplateVariables":{"Name":"n"},"Datacenters":["dc1"]}]}
            """);
        Assert.Equal(
            """[{"TemplateName":"builtin/node","TemplateVariables":{"Name":"n"},"Datacenters":["dc1","dc2"]},{"TemplateName":"builtin/dns"}]""",
            role["TemplatedPolicies"]!.ToJsonString());
        Assert.Equal(role.ToJsonString(), (await SendAsync("GET", "/v1/acl/role/name/r")).ToJsonString());
    }

    [Fact]
    public async Task A_login_fills_the_variable_of_its_binding_rule()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        string pem = key.ExportSubjectPublicKeyInfoPem().Replace("\n", "\\n", StringComparison.Ordinal);
        await SendAsync("PUT", "/v1/acl/auth-method", $$$"""{"Name":"m","Type":"jwt","Config":{"JWTValidationPubKeys":["{{{pem}}}"],"ClaimMappings":{"sub":"app"} } }""");
        JsonNode rule = await SendAsync("PUT", "/v1/acl/binding-rule", """{"AuthMethod":"m","BindType":"templated-policy","BindName":"builtin/service","BindVars":{"Name":"${value.app}"}}""");
        Assert.Equal("""{"Name":"${value.app}"}""", rule["BindVars"]!.ToJsonString());

        using HttpResponseMessage login = await LogInAsync(key, "web");
        JsonNode token = JsonNode.Parse(await login.Content.ReadAsStringAsync())!;
        Assert.Equal("""[{"TemplateName":"builtin/service","TemplateVariables":{"Name":"web"}}]""", token["TemplatedPolicies"]!.ToJsonString());
        Assert.Equal(HttpStatusCode.OK, await RegisterAsync("web", (string)token["SecretID"]!));

        // A name that would add rules of its own.
        using HttpResponseMessage refused = await LogInAsync(key, "a' { policy = 'write' } key_prefix '".Replace("'", "\\\"", StringComparison.Ordinal));
        Assert.Equal(HttpStatusCode.InternalServerError, refused.StatusCode);
        Assert.Contains("must not contain quotes", await refused.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("GET", "/v1/acl/templated-policy/name/builtin/none", "", HttpStatusCode.NotFound, "Requested templated policy does not exist: \"builtin/none\"")]
    [InlineData("GET", "/v1/acl/templated-policy/name/", "", HttpStatusCode.BadRequest, "Bad request: Missing templated policy Name")]
    [InlineData("POST", "/v1/acl/templated-policy/preview/builtin/node", "{}", HttpStatusCode.BadRequest, "Bad request: templated policy \"builtin/node\" needs the variable Name")]
    [InlineData("POST", "/v1/acl/templated-policy/preview/builtin/node", """{"Nam":"n"}""", HttpStatusCode.BadRequest, "Bad request: Templated policy decoding failed: json: unknown field \"Nam\"")]
    [InlineData("PUT", "/v1/acl/token", """{"TemplatedPolicies":[{"TemplateName":"builtin/none"}]}""", HttpStatusCode.InternalServerError, "No such ACL templated policy with Name \"builtin/none\"")]
    [InlineData("PUT", "/v1/acl/token", """{"TemplatedPolicies":[{}]}""", HttpStatusCode.InternalServerError, "Templated policy is missing the template name field on this token")]
    [InlineData("PUT", "/v1/acl/binding-rule", """{"AuthMethod":"m","BindType":"templated-policy","BindName":"builtin/none"}""", HttpStatusCode.InternalServerError, "Invalid Binding Rule: no such templated policy \"builtin/none\"")]
    [InlineData("PUT", "/v1/acl/binding-rule", """{"AuthMethod":"m","BindType":"service","BindName":"a","BindVars":{"Name":"b"}}""", HttpStatusCode.InternalServerError, "Invalid Binding Rule: BindVars can only be set when BindType is templated-policy")]
    [InlineData("PUT", "/v1/acl/role", """{"Name":"r","TemplatedPolicies":[{"TemplateName":"builtin/service"}]}""", HttpStatusCode.InternalServerError, "templated policy \"builtin/service\" needs the variable Name")]
    public async Task Mistakes_are_told(string method, string path, string body, HttpStatusCode status, string text)
    {
        using HttpResponseMessage answer = await AskAsync(method, path, body);
        Assert.Equal((status, text), (answer.StatusCode, await answer.Content.ReadAsStringAsync()));
    }

    private async Task<HttpResponseMessage> LogInAsync(ECDsa key, string subject)
    {
        string text = $"{Encode("""{"alg":"ES256","typ":"JWT"}""")}.{Encode($$"""{"iat":{{DateTimeOffset.UtcNow.ToUnixTimeSeconds()}},"sub":"{{subject}}"}""")}";
        string bearer = $"{text}.{Base64Url.EncodeToString(key.SignData(Encoding.ASCII.GetBytes(text), HashAlgorithmName.SHA256))}";
        return await AskAsync("POST", "/v1/acl/login", $$"""{"AuthMethod":"m","BearerToken":"{{bearer}}"}""");

        static string Encode(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));
    }

    private async Task<HttpStatusCode> RegisterAsync(string service, string secret)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, "/v1/catalog/register") { Content = new StringContent($$$"""{"Node":"n1","SkipNodeUpdate":true,"Service":{"Service":"{{{service}}}"}}""") };
        request.Headers.Add("X-Consul-Token", secret);
        using HttpResponseMessage answer = await _agent.Http.SendAsync(request);
        return answer.StatusCode;
    }

    private async Task<JsonNode> SendAsync(string method, string path, string body = "")
    {
        using HttpResponseMessage answer = await AskAsync(method, path, body);
        string text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, $"{path}: {answer.StatusCode} {text}");
        return JsonNode.Parse(text)!;
    }

    private async Task<HttpResponseMessage> AskAsync(string method, string path, string body)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path) { Content = method == "GET" ? null : new StringContent(body) };
        return await _agent.Http.SendAsync(request);
    }
}
