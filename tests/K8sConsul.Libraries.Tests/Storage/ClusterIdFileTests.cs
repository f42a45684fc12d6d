using K8sConsul.Raft;
using K8sConsul.Storage.Tests.Simulation;

namespace K8sConsul.Storage.Tests;

public sealed class ClusterIdFileTests
{
    private const string Root = "/raft";

    private static readonly ClusterIdentity _recovered = new(new ClusterId(0xabc, 2, 7), new EntryId(new Term(5), new LogIndex(100)));

    [Fact]
    public void A_change_of_any_byte_is_reported_as_damage()
    {
        SimulatedFileSystem files = new();
        files.CreateDirectory(Root);
        var file = new ClusterIdFile(files, Root);
        Assert.Null(file.Read());
        file.Write(_recovered);
        Assert.Equal(_recovered, file.Read());

        using IStorageFile raw = files.Open(file.Path, isWritable: true);
        byte[] content = new byte[raw.Length];
        raw.Read(0, content);
        for (int at = 0; at < content.Length; at++)
        {
            raw.Write(at, [(byte)(content[at] ^ 1)]);
            Assert.Throws<StorageDamagedException>(file.Read);
            raw.Write(at, [content[at]]);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_identity_counts_only_beside_a_log(bool hasLog)
    {
        SimulatedFileSystem files = new();
        await using (RaftStorage storage = await RaftStorage.OpenAsync(files, Root))
        {
            storage.SaveIdentity(_recovered);
            if (hasLog)
            {
                await storage.BootstrapAsync(new RaftConfiguration([new RaftServer(new ServerId("a"), "10.0.0.1:8300")]));
            }
        }

        await using RaftStorage reopened = await RaftStorage.OpenAsync(files, Root);
        PeerGate gate = reopened.CreateGate(new ServerId("a"));
        Assert.Equal(hasLog ? _recovered : null, gate.Identity);
        Assert.Equal(hasLog, gate.IsOrWasMember(new ServerId("a")));
    }
}
