using K8sConsul.Agent.Membership.AutoJoin.Aws;
using K8sConsul.Outside;

namespace K8sConsul.Agent.Tests.Membership.AutoJoin.Aws;

public sealed class SignatureV4Tests
{
    /// <summary>The signatures are those of botocore 1.43's <c>SigV4Auth</c> for the same requests.</summary>
    [Theory]
    [InlineData("http://127.0.0.1/", "server", "", "e0de8aadca3dd7e1c4a6158bc96ded1dcd852a0407e61dbe4b2ae9de46287782")]
    [InlineData("https://localhost:443/", "a b+c/d=e&f*~é", "", "2b80328ae8c5cdc700aa586e1e4d48078dddb5b99ebd0b8c30ec906c50c51176")]
    [InlineData("http://[::1]:5000/a%20b/c", "", "to/ken+=", "1b340e8a3bd5e39531a6dc12eb6c7ac526e5f8a634a740732d21fcdea786d2af")]
    public void A_signature_equals_that_of_botocore(string endpoint, string value, string token, string expected)
    {
        var signature = new SignatureV4(new AwsCredentials("a test", "AKID", "se/cret+", token), "eu-west-1", "ec2");
        OutsideRequest request = signature.Sign(
            new Uri(endpoint),
            [("Version", "2016-11-15"), ("Filter.1.Value.1", value), ("Filter.1.Name", "tag:aws:role"), ("Action", "DescribeInstances")],
            new DateTimeOffset(2026, 11, 20, 10, 0, 0, TimeSpan.FromHours(1)));

        string headers = token.Length > 0 ? "host;x-amz-date;x-amz-security-token" : "host;x-amz-date";
        Assert.Equal(
            $"AWS4-HMAC-SHA256 Credential=AKID/20261120/eu-west-1/ec2/aws4_request, SignedHeaders={headers}, Signature={expected}",
            ScriptedAws.Header(request, "Authorization"));
    }
}
