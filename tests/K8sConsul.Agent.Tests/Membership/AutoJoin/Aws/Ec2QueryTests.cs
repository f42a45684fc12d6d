using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Agent.Membership.AutoJoin.Aws;

namespace K8sConsul.Agent.Tests.Membership.AutoJoin.Aws;

public sealed class Ec2QueryTests : IDisposable
{
    private const string Instance = """
        <privateIpAddress>10.0.0.1</privateIpAddress><ipAddress>192.0.2.1</ipAddress>
        <networkInterfaceSet>
          <item><privateIpAddress>10.0.0.9</privateIpAddress><ipv6AddressesSet/></item>
          <item><ipv6AddressesSet>
            <item><ipv6Address>2001:db8::1</ipv6Address></item><item><ipv6Address>2001:db8::2</ipv6Address></item>
          </ipv6AddressesSet></item>
        </networkInterfaceSet>
        """;

    private readonly ScriptedAws _aws = new();

    public void Dispose() => _aws.Dispose();

    [Theory]
    [InlineData("", "10.0.0.1 10.0.0.2")]
    [InlineData("addr_type=public_v4", "192.0.2.1")]
    [InlineData("addr_type=public_v6", "2001:db8::1 2001:db8::2")]
    public async Task The_addresses_are_of_the_wanted_type(string arguments, string expected)
    {
        _aws.Ec2 = _ => (200, ScriptedAws.Page(string.Empty, Instance, Private("10.0.0.2"), Private("exec=id")));
        Assert.Equal(expected, string.Join(' ', await _aws.FindAsync(arguments)));
    }

    [Fact]
    public async Task Pages_are_followed_past_an_empty_one()
    {
        string[] pages = [ScriptedAws.Page("a+&amp;=", Instance), ScriptedAws.Page("b"), ScriptedAws.Page("", Private("10.0.0.2"))];
        _aws.Ec2 = page => (200, pages[page]);

        Assert.Equal(["10.0.0.1", "10.0.0.2"], await _aws.FindAsync());
        Assert.Equal(
            "?Action=DescribeInstances&Filter.1.Name=tag%3Aconsul&Filter.1.Value.1=server&Filter.2.Name=instance-state-name"
                + "&Filter.2.Value.1=running&MaxResults=100&NextToken=a%2B%26%3D&Version=2016-11-15",
            _aws.Ec2Requests.ElementAt(1).Url.Query);
    }

    [Fact]
    public async Task A_bundle_of_CAs_replaces_those_of_the_system_and_a_damaged_one_is_refused()
    {
        using var key = ECDsa.Create();
        var request = new CertificateRequest("CN=Company", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using X509Certificate2 authority = request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(100));
        _aws.Variables["AWS_CA_BUNDLE"] = _aws.Write("ca.pem", authority.ExportCertificatePem());

        await _aws.FindAsync();
        Assert.Equal(authority, Assert.Single(_aws.Sent[^1].Options.Tls!.CertificateChainPolicy!.CustomTrustStore));

        _aws.Write("ca.pem", "no certificate");
        Assert.Contains("contains no PEM certificate", await _aws.FailureAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Endless_pages_end()
    {
        _aws.Ec2 = _ => (200, ScriptedAws.Page("more"));
        Assert.EndsWith($"there are more than {Ec2Query.PagesMax} pages", await _aws.FailureAsync());

        _aws.Ec2 = _ => (200, ScriptedAws.Page("more", [.. Enumerable.Repeat(Private("10.0.0.1"), 300)]));
        Assert.Equal(Ec2Query.AddressesMax, (await _aws.FindAsync()).Count);
    }

    [Theory]
    [InlineData(403, "<Response><Errors><Error><Code>C</Code><Message>a\nrole-token</Message></Error></Errors></Response>",
        "status 403: C: a\\nhidden")]
    [InlineData(502, "Bad Gateway", "status 502")]
    [InlineData(200, "<html><body>Sign in</body></html>", "the response is not AWS's XML")]
    public async Task An_error_names_the_region_and_the_credentials(int status, string body, string expected)
    {
        _aws.Ec2 = _ => (status, body);
        string failure = await _aws.FailureAsync();
        Assert.Equal($"aws: in eu-west-1, with credentials from the instance's role: DescribeInstances: {expected}", failure);
    }

    [Fact]
    public void XML_that_is_cut_or_malformed_is_refused()
    {
        string page = ScriptedAws.Page("next", Instance);
        Assert.NotNull(AwsXml.Parse(page));
        Assert.All(Enumerable.Range(0, page.Length), length => Assert.Null(AwsXml.Parse(page[..length])));

        string deep = string.Concat(Enumerable.Repeat("<a>", 100).Concat(Enumerable.Repeat("</a>", 100)));
        Assert.All(new[] { "<a></b>", "</>", "<>", "<a/><b/>", "<a/></a>", deep }, text => Assert.Null(AwsXml.Parse(text)));
    }

    [Theory]
    [InlineData("", "", "eu-west-1")]
    [InlineData("", "AWS_REGION=us-east-1", "eu-west-1")]
    [InlineData("region=us-east-2", "", "us-east-2")]
    [InlineData("", "ECS_CONTAINER_METADATA_URI_V4=http://127.0.0.1:3/v4/id", "sa-east-1")]
    public async Task The_region_is_the_argument_or_where_the_agent_runs(string arguments, string variables, string expected)
    {
        _aws.Documents["/v4/id/task"] = """{"TaskARN": "arn:aws:ecs:sa-east-1:000000000000:task/cluster/0"}""";
        _aws.Set(variables);
        await _aws.FindAsync(arguments);
        Assert.Equal(expected, _aws.Scope[2]);
    }

    [Theory]
    [InlineData("""{"region": "a.example/"}""", "the metadata service names no valid region")]
    [InlineData("[]", "cannot read the instance's identity: the response is not a JSON object")]
    [InlineData("{", "cannot read the instance's identity: the response is not a JSON object")]
    public async Task A_wrong_identity_is_an_error(string document, string expected)
    {
        _aws.Documents["/latest/dynamic/instance-identity/document"] = document;
        Assert.Equal("aws: no region: " + expected, await _aws.FailureAsync());
    }

    [Fact]
    public async Task Metadata_is_read_with_one_token_and_never_through_a_proxy()
    {
        await _aws.FindAsync();

        Assert.Equal(["PUT", "GET", "GET", "GET", "GET"], _aws.Sent.Select(sent => sent.Request.Method.Method));
        Assert.All(_aws.Sent[1..^1], sent => Assert.Equal("imds-token", ScriptedAws.Header(sent.Request, "X-aws-ec2-metadata-token")));
        Assert.All(_aws.Sent[..^1], sent => Assert.Null(sent.Options.Proxy));
        Assert.NotNull(_aws.Sent[^1].Options.Proxy);
    }

    [Fact]
    public async Task There_is_no_fallback_to_IMDSv1()
    {
        _aws.Documents.Remove("/latest/api/token");
        Assert.EndsWith("gave no IMDSv2 token: status 404", await _aws.FailureAsync());
        Assert.Single(_aws.Sent);
    }

    [Fact]
    public async Task Complete_arguments_need_no_metadata()
    {
        await _aws.FindAsync("region=us-east-1 access_key_id=A secret_access_key=B endpoint=http://127.0.0.1:4/ec2");
        Assert.Equal(4, Assert.Single(_aws.Sent).Request.Url.Port);
    }

    private static string Private(string address) => $"<privateIpAddress>{address}</privateIpAddress>";
}
