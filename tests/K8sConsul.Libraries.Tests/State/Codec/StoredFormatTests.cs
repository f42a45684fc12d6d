using K8sConsul.Mesh;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Snapshots;

namespace K8sConsul.State.Tests.Codec;

/// <summary>What releases before 2.0 stored keeps its bytes and its meaning.</summary>
public sealed class StoredFormatTests
{
    /// <summary>Release f23f0a2 wrote the file, with a proxy, a check with a definition, and a prepared query.</summary>
    [Fact]
    public void An_older_snapshot_is_written_again_byte_for_byte()
    {
        byte[] stored = File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "State", "Testdata", "format-1", "state.bin"));
        Assert.Equal(stored, Write(Read(stored)));
    }

    [Fact]
    public void A_snapshot_remembers_that_all_servers_read_newer_fields()
    {
        var store = new StateStore();
        store.Apply(1, new RegisterCommand { Node = new() { Node = "n" } });
        store.Publish();
        Assert.False(store.Current.Knows(FormatVersion.Version2Fields));
        store.Apply(2, new RegisterCommand { Node = new() { Node = "n", Locality = new() { Zone = "a" } } });
        store.Publish();
        StateSnapshot restored = Read(Write(store.Current));
        Assert.Equal((true, "a"), (restored.Knows(FormatVersion.Version2Fields), restored.Node("n")!.Locality!.Zone));
    }

    [Fact]
    public void A_verb_that_an_older_leader_logged_and_refused_stays_refused()
    {
        var key = new KvRecord { Key = "k" };
        Assert.Single(Replay(new TxnKvOperation("get-or-empty", key)).Errors);
        Assert.Single(Replay(new TxnKvOperation(KvVerb.Get, key) { OrEmpty = true }).Results);

        static CommandResult Replay(TxnOperation operation) =>
            new StateStore().Apply(1, StateCommand.Decode(new TxnCommand([operation]).Encode()));
    }

    private static byte[] Write(StateSnapshot state) => [.. SnapshotWriter.Write(state).SelectMany(static piece => piece.ToArray())];

    private static StateSnapshot Read(byte[] stored)
    {
        var reader = new SnapshotReader();
        reader.Feed(stored);
        return reader.Finish();
    }
}
