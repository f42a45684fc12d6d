using K8sConsul.Contracts.Client;

namespace K8sConsul.Contracts.Tests.Client;

public sealed class RefusalTextsTests
{
    [Theory]
    [InlineData(403, "Permission denied", RefusalCode.PermissionDenied)]
    [InlineData(403, "rpc error making call: Permission denied", RefusalCode.PermissionDenied)]
    [InlineData(403, "ACL not found", RefusalCode.TokenNotFound)]
    [InlineData(403, "rpc error making call: rpc error making call: ACL not found", RefusalCode.TokenNotFound)]
    [InlineData(403, "rpc error: code = Unknown desc = ACL not found", RefusalCode.TokenNotFound)]
    [InlineData(403, "token does not exist: ACL not found", RefusalCode.TokenNotFound)]
    [InlineData(500, "No cluster leader", RefusalCode.NoLeader)]
    [InlineData(500, "rpc error making call: No path to datacenter", RefusalCode.UnknownDatacenter)]
    [InlineData(500, "No peering with the name \"east\"", RefusalCode.UnknownPeer)]
    [InlineData(500, "Unknown service 'web' for check 'alive'", RefusalCode.UnknownService)]
    [InlineData(
        500,
        "Invalid Auth Method: error decoding config: 1 error(s) decoding:\n\n* '' has invalid keys: MaxJWTAge",
        RefusalCode.UnknownField)]
    [InlineData(400, "Request decode failed: json: unknown field \"Ports\"", RefusalCode.UnknownField)]
    [InlineData(500, "fields that are new in version 2.0 cannot be stored yet: s1 is older", RefusalCode.UpgradeRequired)]
    [InlineData(500, "service mesh records cannot be stored yet: s1 is older", RefusalCode.UpgradeRequired)]
    [InlineData(500, "policy \"old\": Failed to parse ACL rules", RefusalCode.UnreadableRules)]
    public void The_text_of_a_refusal_gives_its_code(int status, string text, RefusalCode code)
    {
        Assert.Equal(code, RefusalTexts.CodeOf(status, text));
        Assert.Equal(code, ConsulException.UnexpectedCode(status, text).Code);
        Assert.Equal(code, ConsulException.UnexpectedBareCode(status, text).Code);
    }

    [Theory]
    [InlineData(403, "Permission denied: anonymous token lacks permission 'key:read' on \"ACL not found\"", RefusalCode.PermissionDenied)]
    [InlineData(500, "Unknown service 'No path to datacenter' for check 'Permission denied'", RefusalCode.UnknownService)]
    [InlineData(500, "Cannot find token \"ACL not found\"", RefusalCode.None)]
    [InlineData(500, "Invalid name \"x cannot be stored yet: y\"", RefusalCode.None)]
    [InlineData(404, "Requested policy does not exist: ACL not found", RefusalCode.None)]
    [InlineData(200, "ACL not found", RefusalCode.None)]
    [InlineData(500, "rpc error making call: ", RefusalCode.None)]
    public void Text_of_the_user_does_not_change_the_code(int status, string text, RefusalCode code) =>
        Assert.Equal(code, RefusalTexts.CodeOf(status, text));

    [Fact]
    public void A_request_without_a_response_has_no_code() => Assert.Equal(RefusalCode.None, new ConsulException("ACL not found").Code);
}
