using K8sConsul.Mesh;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Snapshots;

namespace K8sConsul.State.Tests.Codec;

public sealed class PeeringTests
{
    private static readonly PeeringRecord _peering = new()
    {
        Name = "west",
        Id = "i",
        State = PeeringState.Active,
        Meta = StringMap.Of(("k", "v")),
        PeerId = "p",
        PeerDatacenter = "dc2",
        PeerAuthorities = "a",
        PeerServerName = "n",
        SecretForPeer = "secret1",
        SecretOfPeer = "secret2",
        SecretOfToken = "secret3",
        PeerTrustDomain = "t",
        PeerRoots = "r",
        NameAtPeer = "east",
        MayCallServices = true,
    };

    private readonly StateStore _store = new();
    private ulong _index;

    [Fact]
    public void Peerings_and_exports_go_through_the_log_and_a_snapshot()
    {
        Assert.True(Apply(new PeeringCommand(IsDeletion: false, _peering, ExpectedIndex: 0)));
        var web = new ServiceExport { Name = "web", Consumers = [new() { Peer = "west" }, new() { Peer = "east" }] };
        Assert.True(Apply(new ExportedServicesCommand(new ExportedServicesEntry { Services = [web], Meta = StringMap.Of(("m", "1")) }, CheckIndex: 0)));
        PeeringRecord stored = Assert.Single(_store.Current.Peerings().Peerings);
        Assert.Equal(_peering with { CreateIndex = 1, ModifyIndex = 1, PeerAddresses = stored.PeerAddresses }, stored);

        var reader = new SnapshotReader();
        foreach (ReadOnlyMemory<byte> piece in SnapshotWriter.Write(_store.Current))
        {
            reader.Feed(piece.Span);
        }

        StateSnapshot restored = reader.Finish();
        Assert.Equal(stored with { PeerAddresses = [] }, Assert.Single(restored.Peerings().Peerings) with { PeerAddresses = [] });
        (ulong index, ExportedServicesEntry? exports) = restored.ExportedServices();
        Assert.Equal((2UL, 2UL), (index, exports!.ModifyIndex));
        ServiceExport service = Assert.Single(exports.Services);
        Assert.Equal(("web", "west,east"), (service.Name, string.Join(',', service.Consumers.Select(c => c.Peer))));
        Assert.True(restored.Knows(FormatVersion.Peerings));
    }

    [Fact]
    public void Of_two_changes_that_begin_from_the_same_state_the_second_is_refused()
    {
        Assert.True(Apply(new PeeringCommand(IsDeletion: false, _peering, ExpectedIndex: 0)));
        Assert.False(Apply(new PeeringCommand(IsDeletion: false, _peering, ExpectedIndex: 0)));
        Assert.True(Apply(new PeeringCommand(IsDeletion: false, _peering with { SecretOfToken = "" }, ExpectedIndex: 1)));
        Assert.True(Apply(new ExportedServicesCommand(new ExportedServicesEntry(), CheckIndex: null)));
        Assert.False(Apply(new ExportedServicesCommand(new ExportedServicesEntry(), CheckIndex: 3)));
        Assert.True(Apply(new ExportedServicesCommand(new ExportedServicesEntry(), CheckIndex: 4)));
    }

    [Fact]
    public void What_is_deleted_is_gone_and_moves_the_index()
    {
        Apply(new PeeringCommand(IsDeletion: false, _peering, ExpectedIndex: 0));
        Apply(new ExportedServicesCommand(new ExportedServicesEntry(), CheckIndex: null));
        Assert.True(Apply(new PeeringCommand(IsDeletion: true, new PeeringRecord { Name = "WEST" }, ExpectedIndex: 0)));
        Assert.True(Apply(new ExportedServicesCommand(Exports: null, CheckIndex: null)));
        Assert.Empty(_store.Current.Peerings().Peerings);
        Assert.Equal((4UL, null), _store.Current.ExportedServices());
        Assert.False(Apply(new PeeringCommand(IsDeletion: true, _peering, ExpectedIndex: 0)));
    }

    /// <summary>Servers of earlier releases, and Consul, read every snapshot that holds none.</summary>
    [Fact]
    public void Where_nobody_uses_them_a_snapshot_has_no_trace_of_them()
    {
        byte[] bytes = [.. SnapshotWriter.Write(new StateStore().Current).SelectMany(static piece => piece.ToArray())];
        Assert.Equal(-1, bytes.AsSpan().IndexOf((byte)CommandType.Peering));
        Assert.Equal(-1, bytes.AsSpan().IndexOf("peering"u8));
    }

    [Fact]
    public void A_log_line_cannot_show_the_secrets() =>
        Assert.DoesNotContain("secret", new PeeringCommand(IsDeletion: false, _peering, ExpectedIndex: 0).ToString(), StringComparison.Ordinal);

    private bool Apply(StateCommand command)
    {
        CommandResult result = _store.Apply(++_index, StateCommand.Decode(command.Encode()));
        _store.Publish();
        return result.Succeeded;
    }
}
