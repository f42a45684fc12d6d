using System.Collections.Immutable;
using K8sConsul.Clustering.Sync;
using K8sConsul.State.Records;
using static K8sConsul.Agent.Tests.Local.Define;

namespace K8sConsul.Agent.Tests.Local;

public sealed class SyncPlanTests
{
    private static readonly NodeInfo Node = new() { Id = "id", Name = "n1", Address = "10.0.0.1" };

    /// <summary>
    /// Any local state against any catalog: carrying out the plan makes the catalog equal to the agent, every operation was
    /// needed, and the operations are those that a plain walk over both sides finds.
    /// </summary>
    [Fact]
    [Searched]
    public void A_full_sync_makes_the_catalog_equal_and_does_nothing_else()
    {
        Random random = new(FreshSeed.Or(42));
        for (int round = 0; round < 4000; round++)
        {
            using LocalState state = new(new LocalStateOptions("n1", TimeSpan.FromMinutes(5)), new ManualTime(), static max => max);
            state.SetNode(Node);
            FillRandomly(state, random);
            FakeCatalog catalog = new() { Node = RandomRemote(state.Current, random) };
            RemoteNode before = catalog.Node;
            LocalSnapshot local = state.Current;

            (LocalSnapshot marked, IReadOnlyList<SyncOperation> operations) = SyncPlan.Of(
                local, Node, before, deferOutput: true, id => ServiceToken(local, id), id => CheckToken(local, id));
            Assert.Equal(NaiveOperations(local, before), operations.SelectMany(Describe).Order(StringComparer.Ordinal));
            foreach (SyncOperation operation in operations)
            {
                Execute(catalog, marked, operation);
            }

            Assert.Equal(Node, catalog.Node.Info);
            Assert.Equal(
                local.Services.Keys.Concat(before.Services.Keys.Where(static id => id == "consul")).Distinct().Order(StringComparer.Ordinal),
                catalog.Node.Services.Keys);
            Assert.All(marked.Services.Values, s => Assert.True(s.Record.IsSame(catalog.Node.Services[s.Id]), s.Id));
            Assert.Equal(
                local.Checks.Keys.Concat(before.Checks.Keys.Where(static id => id == "serfHealth")).Distinct().Order(StringComparer.Ordinal),
                catalog.Node.Checks.Keys);
            Assert.All(marked.Checks.Values, c => Assert.True(SyncComparison.Same(c, catalog.Node.Checks[c.Id], compareOutput: !c.OutputDeferred || !marked.Checks[c.Id].InSync), c.Id));

            (_, IReadOnlyList<SyncOperation> again) = SyncPlan.Of(
                marked with { DeletedServices = [], DeletedChecks = marked.DeletedChecks.Clear() }, Node, catalog.Node, deferOutput: true, id => ServiceToken(local, id), id => CheckToken(local, id));
            Assert.Empty(again);
        }
    }

    [Fact]
    public void Tags_are_adopted_with_tag_override_only()
    {
        LocalSnapshot local = LocalSnapshot.Empty
            .WithService(Service(Record("x", "open") with { Tags = ["mine"], EnableTagOverride = true }))
            .WithService(Service(Record("x", "own") with { Tags = ["mine"] }));
        RemoteNode remote = new()
        {
            Info = Node,
            Services = ImmutableSortedDictionary.Create<string, ServiceRecord>(StringComparer.Ordinal)
                .Add("open", Record("x", "open") with { Tags = ["theirs"], EnableTagOverride = true })
                .Add("own", Record("x", "own") with { Tags = ["theirs"] }),
        };
        LocalSnapshot marked = SyncComparison.Reconcile(local, Node, remote, deferOutput: true);
        Assert.Equal(["theirs"], marked.Services["open"].Record.Tags);
        Assert.True(marked.Services["open"].InSync);
        Assert.Equal(["mine"], marked.Services["own"].Record.Tags);
        Assert.False(marked.Services["own"].InSync);
    }

    [Fact]
    public void Tagged_addresses_of_the_servers_are_taken_over()
    {
        LocalSnapshot local = LocalSnapshot.Empty.WithService(Service(Record("web", "web")));
        ServiceRecord there = Record("web", "web") with { TaggedAddresses = [new("consul-virtual", "240.0.0.1", 80)] };
        RemoteNode remote = new() { Info = Node, Services = ImmutableSortedDictionary.Create<string, ServiceRecord>(StringComparer.Ordinal).Add("web", there) };
        LocalSnapshot marked = SyncComparison.Reconcile(local, Node, remote, deferOutput: true);
        Assert.True(marked.Services["web"].InSync);
        Assert.Equal([new("consul-virtual", "240.0.0.1", 80)], marked.Services["web"].Record.TaggedAddresses);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_missing_interval_is_in_sync_only_if_the_catalog_cannot_store_it(bool hasOldChecks)
    {
        LocalCheck check = Check("c");
        LocalSnapshot local = LocalSnapshot.Empty.WithCheck(check with { Record = check.Record with { Interval = "5s" } });
        RemoteNode remote = new() { Info = Node, HasOldChecks = hasOldChecks };
        remote = remote with { Checks = remote.Checks.Add("c", check.Record) };
        Assert.Equal(hasOldChecks, SyncComparison.Reconcile(local, Node, remote, deferOutput: true).Checks["c"].InSync);
    }

    [Fact]
    public void Checks_ride_with_their_service_under_the_same_token_only()
    {
        LocalSnapshot local = LocalSnapshot.Empty with { NodeInfoInSync = true };
        local = local.WithService(Service(Record("web"), "a"))
            .WithCheck(Check("same", "web", token: "a"))
            .WithCheck(Check("other", "web", token: "b"))
            .WithCheck(Check("synced", "web", token: "a") with { InSync = true });
        Assert.Equal(
            [new SyncOperation.Service("web", ["same"]), new SyncOperation.Check("other")],
            SyncPlan.Of(local, id => local.Services[id].Token, id => local.Checks[id].Token));
    }

    private static void FillRandomly(LocalState state, Random random)
    {
        for (int i = random.Next(0, 5); i > 0; i--)
        {
            state.PutService(Service(RandomService($"s{random.Next(6)}", random), random.Next(2) == 0 ? "" : "t"), []);
        }

        for (int i = random.Next(0, 7); i > 0; i--)
        {
            string service = random.Next(3) == 0 ? "" : $"s{random.Next(6)}";
            string status = random.GetItems([CheckStatus.Passing, CheckStatus.Warning, CheckStatus.Critical], 1)[0];
            LocalCheck check = Check($"c{random.Next(8)}", service, status, token: random.Next(3) == 0 ? "t" : "");
            _ = state.PutCheck(check with { Record = check.Record with { Name = $"n{random.Next(2)}" } });
        }

        foreach (string id in state.Current.Checks.Keys)
        {
            if (random.Next(3) == 0)
            {
                state.UpdateCheck(id, state.Current.Checks[id].Status, "deferred");
            }
        }
    }

    private static ServiceRecord RandomService(string id, Random random) => Record($"n{random.Next(2)}", id) with
    {
        Port = random.Next(2),
        Tags = random.Next(2) == 0 ? [] : [$"t{random.Next(2)}"],
        EnableTagOverride = random.Next(4) == 0,
    };

    private static RemoteNode RandomRemote(LocalSnapshot local, Random random)
    {
        RemoteNode node = new() { Info = random.Next(3) == 0 ? null : random.Next(3) == 0 ? Node with { Address = "other" } : Node };
        foreach (LocalService service in local.Services.Values)
        {
            if (random.Next(3) > 0)
            {
                node = node with { Services = node.Services.Add(service.Id, random.Next(3) == 0 ? RandomService(service.Id, random) : service.Record) };
            }
        }

        foreach (string id in new[] { "s7", "s8", "consul" }.Where(_ => random.Next(2) == 0))
        {
            node = node with { Services = node.Services.SetItem(id, RandomService(id, random)) };
        }

        foreach (LocalCheck check in local.Checks.Values)
        {
            if (random.Next(3) > 0 && (check.ServiceId.Length == 0 || node.Services.ContainsKey(check.ServiceId)))
            {
                CheckRecord there = check.Record;
                node = node with { Checks = node.Checks.Add(check.Id, random.Next(3) switch { 0 => there with { Status = "odd" }, 1 => there with { Output = "older" }, _ => there }) };
            }
        }

        foreach (string id in new[] { "c8", "c9", "serfHealth" }.Where(_ => random.Next(2) == 0))
        {
            string service = node.Services.Keys.FirstOrDefault(_ => random.Next(2) == 0) ?? "";
            node = node with { Checks = node.Checks.SetItem(id, Check(id, id == "serfHealth" ? "" : service).Record) };
        }

        return node;
    }

    /// <summary>Each thing that has to be sent, found by looking at one after the other.</summary>
    private static IEnumerable<string> NaiveOperations(LocalSnapshot local, RemoteNode remote)
    {
        List<string> result = [];
        if (!Node.Equals(remote.Info))
        {
            result.Add("node");
        }

        List<string> gone = [.. remote.Services.Keys.Where(id => !local.Services.ContainsKey(id) && id != "consul").Union(local.DeletedServices)];
        result.AddRange(gone.Select(static id => $"remove service {id}"));
        var tags = new Dictionary<string, IReadOnlyList<string>>();
        foreach (LocalService service in local.Services.Values)
        {
            // Tags that were registered anew are the agent's until they have been sent.
            bool isThere = remote.Services.TryGetValue(service.Id, out ServiceRecord? there);
            tags[service.Id] = isThere && service.Record.EnableTagOverride && !service.TagsChanged ? there!.Tags : service.Record.Tags;
            if (!isThere || !(service.Record with { Tags = tags[service.Id] }).IsSame(there!))
            {
                result.Add($"service {service.Id}");
            }
        }

        foreach (LocalCheck check in local.Checks.Values)
        {
            if (!remote.Checks.TryGetValue(check.Id, out CheckRecord? there)
                || there.Status != check.Status || there.Name != check.Record.Name || there.ServiceId != check.ServiceId || there.ServiceName != check.Record.ServiceName
                || !there.ServiceTags.SequenceEqual(tags.GetValueOrDefault(check.ServiceId, check.Record.ServiceTags)) || (there.Output != check.Record.Output && !check.OutputDeferred))
            {
                result.Add($"check {check.Id}");
            }
        }

        foreach ((string id, string serviceId) in remote.Checks.ToDictionary(static c => c.Key, static c => c.Value.ServiceId)
            .Where(c => !local.Checks.ContainsKey(c.Key) && c.Key != "serfHealth"))
        {
            if (!gone.Contains(serviceId))
            {
                result.Add($"remove check {id}");
            }
        }

        return result.Order(StringComparer.Ordinal);
    }

    private static IEnumerable<string> Describe(SyncOperation operation) => operation switch
    {
        SyncOperation.NodeInfo => ["node"],
        SyncOperation.Service service => [$"service {service.Id}", .. service.CheckIds.Select(static id => $"check {id}")],
        SyncOperation.RemoveService service => [$"remove service {service.Id}"],
        SyncOperation.Check check => [$"check {check.Id}"],
        SyncOperation.RemoveCheck check => [$"remove check {check.Id}"],
        _ => throw new InvalidOperationException(),
    };

    private static void Execute(FakeCatalog catalog, LocalSnapshot local, SyncOperation operation)
    {
        CatalogRegistration registration = new() { Node = Node, SkipNodeUpdate = false, Token = "" };
        switch (operation)
        {
            case SyncOperation.NodeInfo:
                catalog.Apply(registration);
                break;
            case SyncOperation.Service service:
                catalog.Apply(registration with { Service = local.Services[service.Id].Record, Checks = [.. service.CheckIds.Select(id => local.Checks[id].Record)] });
                break;
            case SyncOperation.Check check:
                catalog.Apply(registration with { Checks = [local.Checks[check.Id].Record] });
                break;
            case SyncOperation.RemoveService service:
                catalog.Apply(new CatalogDeregistration("n1", service.Id, "", ""));
                break;
            case SyncOperation.RemoveCheck check:
                catalog.Apply(new CatalogDeregistration("n1", "", check.Id, ""));
                break;
        }
    }

    private static string ServiceToken(LocalSnapshot local, string id) => local.Services[id].Token;

    private static string CheckToken(LocalSnapshot local, string id) => local.Checks[id].Token;
}
