using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Server.Catalog;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Catalog;

public sealed class CatalogWriterTests
{
    [Fact]
    public async Task A_write_is_authorized_against_writes_in_flight_and_waits_for_no_unrelated_one()
    {
        var commit = new TaskCompletionSource();
        var log = new StoreLog { Gate = commit.Task };
        var node = new NodeRecord { Node = "n" };
        log.Apply(new RegisterCommand { Node = node });
        var writer = new CatalogWriter(log.Store, log, new NodeIdGuard(log.Store, Members.Gossip(Members.List()), TimeProvider.System));

        Task first = RegisterAsync("db", id: "a");
        Task takeover = RegisterAsync("web", id: "A");
        Task unrelated = RegisterAsync("web", id: "b");
        Assert.Equal(2, log.Waiting);

        commit.SetResult();
        await Task.WhenAll(first, unrelated).InTimeAsync();
        Assert.Equal(403, (await Assert.ThrowsAsync<ApiRefusedException>(takeover.InTimeAsync)).Status);
        Assert.Equal("db", log.Store.Current.Service("n", "a")!.Service);

        async Task RegisterAsync(string service, string id)
        {
            var command = new RegisterCommand { Node = node, Service = new() { Node = "n", Id = id, Service = service } };
            await writer.WriteAsync(
                Authorizer.Compile([AclRule.One(AclResource.Service, service, AclAccess.Write)], allowsByDefault: false, service),
                command,
                authorizer =>
                {
                    authorizer.Register(command);
                    return [];
                },
                CancellationToken.None);
        }
    }
}
