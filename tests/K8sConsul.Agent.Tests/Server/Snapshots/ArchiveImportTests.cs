using K8sConsul.Mesh;
using K8sConsul.Server.Snapshots;
using K8sConsul.State;
using K8sConsul.State.Snapshots;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.Snapshots;

public sealed class ArchiveImportTests
{
    [Fact]
    public void Nothing_of_a_longer_scratch_file_ends_up_in_the_state()
    {
        byte[] expected = Convert(former: []);

        Assert.NotEmpty(expected);
        Assert.Equal(expected, Convert(former: new byte[100_000]));
    }

    private static byte[] Convert(byte[] former)
    {
        using var state = new MemoryStream();
        foreach (ReadOnlyMemory<byte> piece in SnapshotWriter.Write(new StateStore().Current))
        {
            state.Write(piece.Span);
        }

        using var scratch = new MemoryStream();
        scratch.Write(former);
        new ArchiveImport(NullLogger<ArchiveImport>.Instance).Convert(state, scratch, FormatVersion.Initial, CancellationToken.None);
        Assert.Equal(state.ToArray(), scratch.ToArray());
        return state.ToArray();
    }
}
