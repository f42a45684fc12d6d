using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Snapshots;

namespace K8sConsul.State.Tests.Codec;

public sealed class AgentCaTests
{
    private static readonly AgentCaRecord _authority = new() { Id = "auto-encrypt-1", Certificate = "c", Key = "secret", IntermediateCertificate = "i" };

    [Fact]
    public void An_authority_goes_through_the_log_and_a_snapshot()
    {
        var store = new StateStore();
        store.Apply(3, StateCommand.Decode(new AgentCaCommand(_authority).Encode()));
        store.Publish();
        AgentCaRecord stored = Assert.Single(store.Current.AgentCas().Authorities);
        Assert.Equal(_authority with { CreateIndex = 3, ModifyIndex = 3 }, stored);
        Assert.Equal(3UL, store.Current.CaIndex());

        var reader = new SnapshotReader();
        foreach (ReadOnlyMemory<byte> piece in SnapshotWriter.Write(store.Current))
        {
            reader.Feed(piece.Span);
        }

        Assert.Equal(stored, Assert.Single(reader.Finish().AgentCas().Authorities));
    }

    /// <summary>Servers of earlier releases read every snapshot that holds none.</summary>
    [Fact]
    public void Where_nobody_uses_it_a_snapshot_has_no_trace_of_it()
    {
        byte[] bytes = [.. SnapshotWriter.Write(new StateStore().Current).SelectMany(static piece => piece.ToArray())];
        Assert.Equal(-1, bytes.AsSpan().IndexOf("connect-ca"u8));
        Assert.Equal(-1, bytes.AsSpan().IndexOf("PrivateKey"u8));
    }

    [Fact]
    public void A_log_line_cannot_show_the_key()
    {
        Assert.DoesNotContain("secret", new AgentCaCommand(_authority).ToString(), StringComparison.Ordinal);
    }
}
