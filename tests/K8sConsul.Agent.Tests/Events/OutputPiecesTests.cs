using System.IO.Pipelines;
using System.Text;
using K8sConsul.Agent.RemoteJobs;

namespace K8sConsul.Agent.Tests.Events;

public sealed class OutputPiecesTests
{
    private static readonly TimeSpan LifeSign = TimeSpan.FromSeconds(2);

    /// <summary>Readers go on while something is written, so that they wait again when the write has ended.</summary>
    private readonly Pipe _program = new(new PipeOptions(readerScheduler: PipeScheduler.Inline, writerScheduler: PipeScheduler.Inline, useSynchronizationContext: false));
    private readonly ManualTime _time = new();

    [Fact]
    public async Task Output_is_cut_into_pieces_of_four_kilobytes()
    {
        await _program.Writer.WriteAsync(new byte[10_000]);
        await _program.Writer.CompleteAsync();
        var pieces = new OutputPieces(_program.Reader.AsStream(), LifeSign, _time);
        int[] lengths = await pieces.ReadAllAsync(default).Select(static piece => piece.Length).ToArrayAsync();
        Assert.Equal([4096, 4096, 1808], lengths);
    }

    [Fact]
    public async Task What_is_there_goes_out_when_nothing_follows_and_signs_of_life_after_it()
    {
        await using IAsyncEnumerator<ReadOnlyMemory<byte>> pieces = new OutputPieces(_program.Reader.AsStream(), LifeSign, _time).ReadAllAsync(default).GetAsyncEnumerator();
        await _program.Writer.WriteAsync("a"u8.ToArray());
        Assert.Equal("a", await NextAsync(pieces, OutputPieces.QuietMax));
        Assert.Equal("", await NextAsync(pieces, LifeSign));
        await _program.Writer.WriteAsync("b"u8.ToArray());
        Assert.Equal("b", await NextAsync(pieces, OutputPieces.QuietMax));
        await _program.Writer.CompleteAsync();
        Assert.False(await pieces.MoveNextAsync());
    }

    private async Task<string> NextAsync(IAsyncEnumerator<ReadOnlyMemory<byte>> pieces, TimeSpan pause)
    {
        Task<bool> next = pieces.MoveNextAsync().AsTask();
        Assert.False(next.IsCompleted);
        _time.Advance(pause);
        Assert.True(await next);
        return Encoding.ASCII.GetString(pieces.Current.Span);
    }
}
