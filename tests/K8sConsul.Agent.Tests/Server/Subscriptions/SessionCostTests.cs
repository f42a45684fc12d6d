using K8sConsul.Server.Authorization;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Subscriptions;
using K8sConsul.Server.Subscriptions.Wire;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Subscriptions;

public sealed class SessionCostTests
{
    private readonly StoreLog _log = new();

    [Fact]
    public void A_change_costs_one_visit_however_many_views_the_agent_holds()
    {
        var time = new ManualTime();
        var authorizers = new TokenAuthorizers(new AclOptions(), _log.Store, "dc1", time);
        var hub = new SubscriptionHub(_log.Store, Topics.All, authorizers, () => new ReadFreshness(KnownLeader: true, TimeSpan.Zero), time);
        using SubscriptionSession session = hub.OpenSession();
        var request = new SubscribeRequest();
        for (ulong id = 0; id < SubscriptionLimits.SubscriptionsPerStreamMax; id++)
        {
            request.Add.Add(new Subscription { Id = id, Topic = Topics.ServiceHealth.Name, Subject = $"app-{id}", Token = $"token-{id}" });
        }

        session.Handle(request);
        Assert.Equal(request.Add.Count, session.Poll().Sum(response => response.Updates.Count));
        Assert.Empty(session.Poll());
        Assert.Equal(0, session.DueCount);

        _log.Apply(new RegisterCommand
        {
            Node = new NodeRecord { Node = "n", Address = "10.0.0.1" },
            Service = new ServiceRecord { Node = "n", Id = "app-7", Service = "app-7" },
        });
        Assert.Equal(1, session.DueCount);
        Assert.Equal(7UL, Assert.Single(session.Poll().SelectMany(response => response.Updates)).Id);
    }
}
