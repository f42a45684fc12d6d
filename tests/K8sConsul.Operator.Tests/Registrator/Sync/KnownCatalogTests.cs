using k8s.Models;
using K8sConsul.Contracts.Model;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using K8sConsul.Registrator.Sync;
using K8sConsul.Registrator.Sync.ToConsul;

namespace K8sConsul.Registrator.Tests.Sync;

public sealed class KnownCatalogTests
{
    /// <summary>Services change at random, and the catalog is sometimes read again. It must always equal what all Services want.</summary>
    [Theory]
    [SearchedData(1)]
    [InlineData(2)]
    public void Plans_for_single_Services_write_what_a_comparison_of_all_would(int seed)
    {
        var random = new Random(seed);
        CatalogInstance foreign = Instance("foreign", port: 1, isReady: true, "another");
        Dictionary<string, CatalogInstance> catalog = new(StringComparer.Ordinal) { [foreign.Id] = foreign };
        Dictionary<ObjectKey, List<CatalogInstance>> wanted = [];
        KnownCatalog known = Read();
        for (int step = 0; step < 500; step++)
        {
            var service = new ObjectKey("shop", $"s{random.Next(5)}");
            wanted[service] = [.. Enumerable.Range(0, random.Next(4)).Select(number => RandomInstance($"{service}-{number}"))];
            var expected = CatalogPlan.For(wanted.Values.SelectMany(static all => all), catalog.Values.Select(Known));
            bool isResync = random.Next(10) == 0;
            known = isResync ? Read() : known;

            CatalogPlan[] plans = [.. wanted.Where(one => isResync || one.Key == service).Select(one => known.Plan(one.Key, one.Value))];
            string[] removed = [.. plans.SelectMany(static plan => plan.Deregister), .. isResync ? known.RemoveUnwanted() : []];

            Assert.Equal(expected.Register, plans.SelectMany(static plan => plan.Register));
            Assert.Equal(expected.RemoveChecks, plans.SelectMany(static plan => plan.RemoveChecks));
            Assert.Equal(expected.Deregister.Order(StringComparer.Ordinal), removed.Order(StringComparer.Ordinal));
            expected.Register.ForEach(instance => catalog[instance.Id] = instance);
            expected.Deregister.ForEach(id => catalog.Remove(id));
            Assert.All(wanted[service], one => Assert.Equivalent(one, catalog[one.Id], strict: true));
        }

        KnownCatalog Read() => new(catalog.Values.Select(Known).ToDictionary(static one => one.Id, StringComparer.Ordinal), "me");

        CatalogInstance RandomInstance(string id) => Instance(id, random.Next(2), new bool?[] { null, true, false }[random.Next(3)], "me");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_refused_instance_is_written_again_or_removed_because_the_write_may_have_had_its_effect(bool isStillWanted)
    {
        var service = new ObjectKey("shop", "web");
        var known = new KnownCatalog(new(StringComparer.Ordinal), "me");
        CatalogInstance accepted = Instance("accepted", port: 1, isReady: true, "me");
        CatalogInstance refused = Instance("refused", port: 1, isReady: true, "me");
        known.Plan(service, [accepted, refused]);
        known.NoteRefusal(service, refused.Id);
        Assert.Equal([service], known.Unsettled);

        CatalogPlan plan = known.Plan(service, isStillWanted ? [accepted, refused] : [accepted]);

        Assert.Equal(isStillWanted ? (1, 0) : (0, 1), (plan.Register.Count, plan.Deregister.Count));
        Assert.Equal(["refused"], plan.Register.Select(static instance => instance.Id).Concat(plan.Deregister));
        Assert.Empty(known.Unsettled);
    }

    [Fact]
    public void A_change_marks_only_the_Services_that_it_can_affect()
    {
        var changed = new ChangedServices();
        V1Service[] services = [Service("inner", "ClusterIP"), Service("outer", "NodePort")];

        Assert.True(changed.Note(new ObjectChange<V1EndpointSlice>(default, SliceOf("a"), SliceOf("b"))));
        Assert.False(changed.Note(new ObjectChange<V1Node>(default, Node("10.0.0.1"), Node("10.0.0.1"))));
        Assert.Equal(["a", "b"], Take());

        Assert.True(changed.Note(new ObjectChange<V1Node>(default, Node("10.0.0.1"), Node("10.0.0.2"))));
        Assert.Equal(["outer"], Take());
        Assert.Empty(Take());

        string[] Take() => [.. changed.Take(services).Select(static key => key.Name).Order(StringComparer.Ordinal)];
    }

    private static KnownInstance Known(CatalogInstance instance) => KnownInstance.Of(instance, "me");

    private static CatalogInstance Instance(string id, int port, bool? isReady, string owner) =>
        new(new NodeService { ID = id, Port = port, Meta = new(StringComparer.Ordinal) { [CatalogInstance.OwnerKey] = owner } }, isReady);

    private static V1Service Service(string name, string type) =>
        new() { Metadata = new() { Name = name, NamespaceProperty = "shop" }, Spec = new() { Type = type } };

    private static V1Node Node(string address) =>
        new() { Status = new() { Addresses = [new() { Type = "InternalIP", Address = address }] } };

    private static V1EndpointSlice SliceOf(string service)
    {
        var slice = new V1EndpointSlice { Metadata = new() { NamespaceProperty = "shop" } };
        slice.SetLabel(SyncResources.ServiceNameLabel, service);
        return slice;
    }
}
