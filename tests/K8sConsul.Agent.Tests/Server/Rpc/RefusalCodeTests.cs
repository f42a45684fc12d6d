using System.Text;
using Google.Protobuf;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Mesh;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Catalog;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.Tests.Support;
using K8sConsul.Server.Writes;
using K8sConsul.State.Acl;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Rpc;

/// <summary>Old and new agents must agree: the code that a server sends is the code that its text gives.</summary>
public sealed class RefusalCodeTests
{
    /// <summary>Current servers do not refuse an unknown peer.</summary>
    public static TheoryData<RefusalCode> SentCodes => [.. Enum.GetValues<RefusalCode>().Where(code => code != RefusalCode.UnknownPeer)];

    [Theory]
    [MemberData(nameof(SentCodes))]
    public async Task A_refusal_arrives_with_the_code_that_its_text_gives(RefusalCode code)
    {
        await using TestServer here = await TestServer.AloneAsync("dc1");
        await using TestServer there = await TestServer.AloneAsync("dc2");
        here.OtherDatacenters["dc2"] = [there.Address];
        var operation = new ApiOperation("GET", ApiScope.Server, Permission.Open, (_, _) => RefuseAsync(code));
        there.Serve(new ApiRouter([new ApiRoute("/v1/leader", operation)]));

        using ApiResponse response = await here.Api.InvokeAsync(TestServer.Request("GET", "/v1/leader", "dc=dc2"), CancellationToken.None);

        Assert.InRange(response.Status, 400, 503);
        Assert.Equal(code, response.Code);
        Assert.Equal(code, RefusalTexts.CodeOf(response.Status, Encoding.UTF8.GetString(response.Body.Span)));
    }

    [Theory]
    [InlineData(RefusalCode.None)]
    [InlineData(RefusalCode.PermissionDenied)]
    public void The_code_that_was_sent_counts_whatever_the_text_says(RefusalCode code)
    {
        using ApiResponse sent = ApiResponse.Refusal(403, "ACL not found", code);
        Assert.Equal(code, Receive(ApiWire.ToReply(sent)));
    }

    [Fact]
    public void The_reply_of_an_older_server_gets_its_code_from_the_text() =>
        Assert.Equal(RefusalCode.TokenNotFound, Receive(new ApiReply { Status = 403, Body = ByteString.CopyFromUtf8("ACL not found") }));

    [Theory]
    [InlineData("Permission denied: for a new reason", RefusalCode.PermissionDenied)]
    [InlineData("a new refusal", RefusalCode.None)]
    public void An_unknown_code_of_a_newer_server_is_ignored(string text, RefusalCode code) =>
        Assert.Equal(code, Receive(new ApiReply { Status = 403, Body = ByteString.CopyFromUtf8(text), RefusalCode = 1000 }));

    [Fact]
    public void A_success_carries_no_code()
    {
        using ApiResponse sent = ApiResponse.Text(200, "ACL not found");
        Assert.False(ApiWire.ToReply(sent).HasRefusalCode);
        Assert.Equal(RefusalCode.None, Receive(ApiWire.ToReply(sent)));
    }

    private static RefusalCode Receive(ApiReply reply)
    {
        using ApiResponse arrived = ApiWire.FromReply(ApiReply.Parser.ParseFrom(reply.ToByteArray()));
        return arrived.Code;
    }

    /// <summary>Runs the product code that refuses with <paramref name="code"/>.</summary>
    private static async ValueTask<ApiResponse> RefuseAsync(RefusalCode code)
    {
        var log = new StoreLog();
        switch (code)
        {
            case RefusalCode.None:
                throw ConsensusException.Of(ConsensusFailure.Overloaded);
            case RefusalCode.PermissionDenied:
                throw AclDenial.Refusal(Authorizer.Unlimited, AclAccess.Read, AclResource.Key, "ACL not found");
            case RefusalCode.TokenNotFound:
                throw AclDenial.UnknownToken;
            case RefusalCode.NoLeader:
                throw ConsensusException.Of(ConsensusFailure.NoLeader);
            case RefusalCode.UnknownDatacenter:
                return ApiResponse.ForwardTo("dc3");
            case RefusalCode.UnknownService:
                var check = new CheckRecord { Node = "n1", CheckId = "alive", ServiceId = "Permission denied" };
                new CatalogAuthorizer(Authorizer.Unlimited, new EmptyCatalog()).SetCheck(check);
                break;
            case RefusalCode.UnknownField:
                throw RegisterBody.Refused(Assert.Throws<GoJsonException>(() => RegisterBody.Decode("""{"Future":1}"""u8, "dc2")));
            case RefusalCode.UpgradeRequired:
                var gate = new FormatGate(log.Store, (_, _) => new("s1 is older"));
                await gate.RequireReadersAsync(FormatVersion.ServiceMesh, default);
                break;
            case RefusalCode.UnreadableRules:
                var token = new TokenRecord
                {
                    AccessorId = TokenRecord.AnonymousAccessor,
                    SecretId = "s",
                    LegacyType = TokenRecord.ClientType,
                    LegacyRules = "key {{{",
                };
                _ = new TokenGrants("dc2").Of(log.Store.Current, token, "dc2");
                break;
            case RefusalCode.WriteRateLimit:
                return RateRefusals.RefuseWrite();
            case RefusalCode.RequestRateLimit:
                return RateRefusals.RefuseRequest();
            case RefusalCode.SigningRateLimit:
                throw RateRefusals.RefuseSigning();
            default:
                Assert.Fail($"add the refusal that has the code {code}");
                break;
        }

        return ApiResponse.Empty();
    }

    private sealed class EmptyCatalog : ICatalogRecords
    {
        public NodeRecord? Node(string name) => null;

        public NodeRecord? NodeById(string id) => null;

        public IEnumerable<ServiceRecord> Services(string node, string id) => [];

        public IEnumerable<CheckRecord> Checks(string node, string id) => [];
    }
}
