using System.Text;
using K8sConsul.Cli.Commands.Snapshots;
using K8sConsul.Cli.Tests.Transcripts;

namespace K8sConsul.Cli.Tests.Snapshots;

public sealed class SnapshotProgressTests : IDisposable
{
    private const string Erased = "\r\e[K";

    private static readonly string _archive = Checkout.File("tests/K8sConsul.Cli.Tests/Conformance/Testdata/snapshot/ours.snap");

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("k8sconsul-progress-");

    private string Saved => Path.Combine(_folder.FullName, "saved.snap");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Save_shows_each_step_on_a_terminal_and_erases_it_before_the_result()
    {
        byte[] archive = await File.ReadAllBytesAsync(_archive);
        await using HttpPeer agent = Answering(200, archive);

        RunResult result = await RawRun.OnTerminalAsync(agent.Address, "snapshot save " + Saved);

        Assert.Matches(@"Waiting for the servers .*Receiving the snapshot: \d.*Verifying the snapshot: \d+% ", result.Output);
        Assert.EndsWith(Erased + "Saved and verified snapshot to index 0\n", result.Output, StringComparison.Ordinal);
        Assert.Equal(archive, await File.ReadAllBytesAsync(Saved));
    }

    [Fact]
    public async Task Restore_says_on_a_terminal_when_it_only_waits_for_the_servers()
    {
        await using HttpPeer agent = Answering(200, []);

        RunResult result = await RawRun.OnTerminalAsync(agent.Address, "snapshot restore " + _archive);

        Assert.Matches(@"Sending the snapshot: \d+% .*Waiting for the servers to restore the snapshot", result.Output);
        Assert.EndsWith(Erased + "Restored snapshot\n", result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_failure_leaves_no_progress_on_the_terminal()
    {
        await using HttpPeer agent = Answering(200, (await File.ReadAllBytesAsync(_archive))[..100]);

        RunResult result = await RawRun.OnTerminalAsync(agent.Address, "snapshot save " + Saved);

        Assert.StartsWith("Error verifying snapshot file", result.Error, StringComparison.Ordinal);
        Assert.EndsWith(Erased, result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_pipe_and_a_dumb_terminal_get_only_the_result()
    {
        await using HttpPeer agent = Answering(200, await File.ReadAllBytesAsync(_archive));

        RunResult piped = await RawRun.OfAsync(agent.Address, "snapshot save " + Saved);
        RunResult dumb = await RawRun.OnTerminalAsync(agent.Address, "snapshot save " + Saved, ("TERM", "dumb"));

        Assert.Equal(("Saved and verified snapshot to index 0\n", string.Empty), (piped.Output, piped.Error));
        Assert.Equal(piped.Output, dumb.Output);
    }

    [Fact]
    public void The_line_is_redrawn_ten_times_a_second_at_most_and_not_after_its_end()
    {
        var time = new ManualTime();
        using var output = new MemoryStream();
        using var source = new MemoryStream(new byte[4096]);
        var terminal = new Terminal(output, Stream.Null, static () => Stream.Null, static _ => null, time)
        {
            IsOutputTerminal = static () => true,
        };
        byte[] piece = new byte[1024];
        Stream tracked;
        using (var line = new ProgressLine(terminal, "Sending"))
        {
            tracked = line.Track(source);
            tracked.ReadExactly(piece);
            tracked.ReadExactly(piece);
            time.Advance(TimeSpan.FromMilliseconds(100));
            tracked.ReadExactly(piece);
        }

        time.Advance(TimeSpan.FromMilliseconds(100));
        tracked.ReadExactly(piece);

        Assert.Equal(
            "\rSending\e[K\rSending: 25% (1KiB of 4KiB)\e[K\rSending: 75% (3KiB of 4KiB)\e[K" + Erased,
            Encoding.UTF8.GetString(output.ToArray()));
    }

    private static HttpPeer Answering(int status, byte[] body) => new(_ => Task.FromResult(new PeerAnswer(status, [], body)));
}
