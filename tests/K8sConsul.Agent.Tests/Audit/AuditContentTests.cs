using System.Text;
using K8sConsul.Agent.Audit;
using K8sConsul.Agent.Http;

namespace K8sConsul.Agent.Tests.Audit;

/// <summary>What an event takes from a request. Whatever must stay out of the log is spelled <c>s3cret</c>.</summary>
public sealed class AuditContentTests
{
    private const string Id = "0123abcd-1111-2222-3333-444444444444";

    [Theory]
    [InlineData("txn", """[{"KV":{"Verb":"set","Key":"a","Value":"s3cret"}},{"kv":{"verb":"get","KEY":"b"}}]""", "set key a|get key b")]
    [InlineData("txn", """[{"KV":{"Verb":"get","verb":"delete","Key":"decoy","key":"a"}}]""", "delete, get key a|delete, get key decoy")]
    [InlineData("txn", """[{"KV":{"Verb":"delete-tree","Key":"decoy","key":null}}]""", "delete-tree prefix|delete-tree prefix decoy")]
    [InlineData("txn", """[{"KV":{"Key":"x"},"kv":{"Key":"y","key":"a"}},{"KV":{"Key":"b"}}]""", "key a|key b|key y|key x")]
    [InlineData("txn", """[{"\u212AV":{"Verb":"set","\u212Aey":"a"}}] trailing""", "set key a")]
    [InlineData("txn", """[{"Node":{"Verb":"set","Node":{"Node":"n","Meta":{"a":"s3cret"}}}}]""", "set node n")]
    [InlineData("txn", """[{"Service":{"Verb":"cas","Node":"n","Service":{"ID":"w1","Service":"web"}}}]""", "cas service web w1 n")]
    [InlineData("txn", """[{"Check":{"Verb":"set","Check":{"Node":"n","CheckID":"c","Output":"s3cret"}}}]""", "set check c n")]
    [InlineData("txn", """[1,null,{"KV":null},{"KV":{"Verb":7,"Key":{"a":"s3cret"}}}]""", "key")]
    [InlineData("txn", """[{"KV":{"Verb":"set","Key":"a","Value":"s3cret""", "")]
    [InlineData(
        "catalog/register",
        """{"Node":"n","Service":{"Service":"web"},"Checks":[{"Name":"c"}],"WriteRequest":{"Token":"s3cret"}}""",
        "register node n|register service web n|register check c n")]
    [InlineData("catalog/deregister", """{"Node":"n"}""", "deregister node n")]
    [InlineData("catalog/deregister", """{"Node":"n","ServiceID":"w1"}""", "deregister service w1 n")]
    [InlineData("agent/service/register", """{"name":"web","id":"w1","token":"s3cret"}""", "register service web w1")]
    [InlineData("agent/check/register", """{"Name":"c","CheckID":"c1","HTTP":"http://a:s3cret@b"}""", "register check c c1")]
    [InlineData("config", """{"kind":"service-defaults","name":"web","meta":{"a":"s3cret"}}""", "set service-defaults web")]
    [InlineData("connect/intentions", """{"SourceName":"web","DestinationName":"db"}""", "set intention web => db")]
    [InlineData("acl/login", """{"AuthMethod":"m","BearerToken":"s3cret"}""", "login auth-method m")]
    [InlineData("peering/establish", """{"PeerName":"east","PeeringToken":"s3cret"}""", "set peering east")]
    [InlineData("acl/create", """{"ID":"s3cret","Name":"s3cret"}""", "")]
    [InlineData("kv/config", """{"Kind":"s3cret","Name":"s3cret"}""", "")]
    public void Targets_are_the_verbs_and_names_in_a_body(string path, string body, string expected)
    {
        IEnumerable<string> targets = AuditTargets.Of("/v1/" + path, Encoding.UTF8.GetBytes(body)).Items.Select(static one =>
            string.Join(' ', new[] { one.Verb, one.Kind, one.Name, one.Id, one.Node }.Where(static text => text.Length > 0)));

        Assert.Equal(expected, string.Join('|', targets));
    }

    [Fact]
    public void The_number_and_the_length_of_targets_are_bounded()
    {
        string operation = $$$"""{"KV":{"Verb":"set","Key":"{{{new string('k', 1000)}}}"}}""";

        var targets = AuditTargets.Of("/v1/txn", Encoding.UTF8.GetBytes($"[{string.Join(',', Enumerable.Repeat(operation, 130))}]"));

        Assert.Equal((129, 1, 256), (targets.Items.Count, targets.Omitted, targets.Items[0].Name.Length));
    }

    [Theory]
    [InlineData("/v1/kv/a b", "cas=1&Token=s3cret", "/v1/kv/a%20b?cas=1&Token=<hidden>")]
    [InlineData("/v1/kv/a", "recurse?token=s3cret", "/v1/kv/a?recurse%3Ftoken=<hidden>")]
    [InlineData("/v1/kv/a", "dc=dc1;token=s3cret", "/v1/kv/a?dc=<hidden>")]
    [InlineData("/v1/kv/a&token=s3cret", "", "/v1/kv/a&token=<hidden>")]
    [InlineData("/v1/kv/a?token=s3cret", "", "/v1/kv/a%3Ftoken=<hidden>")]
    [InlineData("/v1/kv/a", "raw%26token%3Ds3cret", "/v1/kv/a?raw%26token=<hidden>")]
    [InlineData("/v1/kv/a", "token=s3cret&x=%zz", "/v1/kv/a")]
    [InlineData("/v1/kv/acl/info/a", "", "/v1/kv/acl/info/a")]
    [InlineData("//v1/./acl/destroy/s3cret", "", "/v1/acl/destroy/<hidden>")]
    [InlineData("/v1/acl/token/" + Id, "", "/v1/acl/token/0123abcd<hidden>")]
    [InlineData("//v1/acl/./token/" + Id + "/clone", "", "/v1/acl/token/0123abcd<hidden>/clone")]
    [InlineData("/v1/acl/token/" + Id + "&token=s3cret", "", "/v1/acl/token/0123abcd<hidden>token=<hidden>")]
    [InlineData("/v1/acl/token/s3cret", "", "/v1/acl/token/<hidden>")]
    [InlineData("/v1/acl/token/self", "SecretID=s3cret", "/v1/acl/token/self?SecretID=<hidden>")]
    [InlineData("/v1/acl/update/" + Id, "", "/v1/acl/update/0123abcd<hidden>")]
    [InlineData("/v1/acl/rules/translate/s3cret", "", "/v1/acl/rules/translate/<hidden>")]
    [InlineData("/v1/acl/policy/name/a b", "", "/v1/acl/policy/name/a%20b")]
    [InlineData("/v1/agent/token/default/" + Id, "", "/v1/agent/token/default/0123abcd<hidden>")]
    [InlineData("/v1/acl/tokens", "policy=" + Id, "/v1/acl/tokens?policy=0123abcd<hidden>")]
    [InlineData("//v1/acl/tokens", "filter=ID==" + Id + "&" + Id, "/v1/acl/tokens?filter=ID%3D%3D0123abcd<hidden>&0123abcd<hidden>")]
    [InlineData("/v1/kv/a", "acquire=" + Id, "/v1/kv/a?acquire=" + Id)]
    [InlineData("/v1/session/destroy/" + Id, "", "/v1/session/destroy/" + Id)]
    [InlineData("/v1/agent/check/pass/c", "note=s3cret", "/v1/agent/check/pass/c?note=<hidden>")]
    [InlineData("/ui/oidc/callback", "code=s3cret", "/ui/oidc/callback?code=<hidden>")]
    public void A_URL_loses_its_secrets(string path, string query, string expected) => Assert.Equal(expected, LoggedUrl.Of(path, query));

    [Fact]
    public void A_long_parameter_hides_no_other() =>
        Assert.EndsWith("...&recurse", LoggedUrl.Of("/v1/kv/", $"padding={new string('x', 5000)}&recurse"));
}
