using K8sConsul.State.Snapshots;
using K8sConsul.State.Tests.Support;

namespace K8sConsul.State.Tests.Rules;

/// <summary>Releases up to 2.3 have stored names with a NUL, whose keys begin with those of other names.</summary>
public sealed class NulNameTests
{
    private const string OwnSession = "00000000-0000-4000-8000-000000000001";
    private const string ForeignSession = "00000000-0000-4000-8000-000000000002";

    private readonly TestStore _store = new();

    public NulNameTests()
    {
        _store.Node("db");
        _store.Service("db", "web");
        _store.Proxy("db", "proxy", destination: "web");
        _store.Check("db", "own", service: "web");
        _store.Session(OwnSession, "db");

        _store.Node("db\0b");
        _store.Service("db\0b", "web\0b", id: "foreign");
        _store.Proxy("db\0b", "foreign-proxy", destination: "web\0b");
        _store.Check("db\0b", "foreign", service: "foreign");
        _store.Session(ForeignSession, "db\0b");
    }

    [Fact]
    public void A_name_shows_only_its_own_records() => AssertToldApart(_store.Now);

    [Fact]
    public void An_instance_has_only_its_own_checks()
    {
        _store.Service("db", "other", id: "web\0b");
        _store.Check("db", "of-other", service: "web\0b");
        _store.Check("db\0web", "of-node");

        Assert.Equal(["own"], Assert.Single(_store.Now.ServiceHealth("web").Instances).Checks.Select(static check => check.CheckId));
    }

    /// <summary>The snapshot is that of 2.3, which has the records of <c>db\0b</c> under both nodes.</summary>
    [Fact]
    public void A_snapshot_restores_to_the_same_state()
    {
        byte[] saved = Write(_store.Now);
        var reader = new SnapshotReader();
        reader.Feed(saved);
        StateSnapshot restored = reader.Finish();

        AssertToldApart(restored);
        Assert.Equal(_store.Now.ServiceInstanceCount, restored.ServiceInstanceCount);
        Assert.Equal(saved, Write(restored));
    }

    [Fact]
    public void The_names_can_be_deleted_and_then_reads_filter_no_longer()
    {
        Assert.True(_store.Now.Tables.HasNulNames);
        _store.Deregister("db\0b");

        Assert.False(_store.Now.Tables.HasNulNames);
        Assert.Equal(2, _store.Now.ServiceInstanceCount);
        Assert.Single(_store.Now.SessionList().Sessions);

        // The key of the instance of web begins with these bytes.
        Assert.Empty(_store.Now.ServiceInstances("web\0db").Services);
    }

    private static void AssertToldApart(StateSnapshot state)
    {
        Assert.Equal(["proxy", "web"], state.ServicesOfNode("DB").Select(static service => service.Id));
        Assert.Equal(["foreign", "foreign-proxy"], state.ServicesOfNode("db\0b").Select(static service => service.Id));
        Assert.Equal("web", Assert.Single(state.ServiceInstances("web").Services).Id);
        Assert.Equal("foreign", Assert.Single(state.ServiceHealth("web\0b").Instances).Service.Id);
        Assert.Equal("proxy", Assert.Single(state.ConnectInstances("web").Services).Id);
        Assert.Equal("own", Assert.Single(state.ChecksOfNode("db").Checks).CheckId);
        Assert.Equal("own", Assert.Single(state.ChecksOfService("web").Checks).CheckId);
        Assert.Equal(OwnSession, Assert.Single(state.SessionsOfNode("db").Sessions).Id);
    }

    private static byte[] Write(StateSnapshot state) => [.. SnapshotWriter.Write(state).SelectMany(static piece => piece.ToArray())];
}
