using K8sConsul.Agent.Tests.Support;
using K8sConsul.Clustering.Releases;
using K8sConsul.Mesh;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Tests.Support;
using K8sConsul.Storage;

namespace K8sConsul.Server.Tests.Rpc;

/// <summary>The first write of a format version while one voter of three is down. The servers are whole agents.</summary>
[Collection(nameof(IdleClock))]
public sealed class SilentVoterTests(IdleClock clock) : IAsyncDisposable
{
    private const string InfoOf20 = "The file peers.json in this folder puts a cluster right that has lost its quorum";
    private const string InfoOf21 = "    consul operator raft recover -data-dir=DATA_DIR SURVIVOR...";
    private const string InfoOf22 = InfoOf21 + "\nWrites that only the lost servers had are gone. The cluster gets a new ID, and";

    private readonly ServerAgents _servers = new(clock);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _servers.DisposeAsync();

    [Fact]
    public async Task A_voter_that_never_ran_an_older_release_blocks_nothing_even_after_all_others_have_restarted()
    {
        ServerAgent silent = await _servers.FormAsync(3);
        await AwaitLedgersAsync();
        await silent.StopAsync();
        ServerAgent leader = await _servers.RestartAsync([.. _servers.All.Where(server => server != silent)]);
        Assert.False(leader.Server.Store.Current.Knows(FormatVersion.ServiceMesh));

        Assert.Equal((200, "true"), await WriteIntentionAsync(leader));

        Assert.Equal(3, leader.Server.Raft.Configuration.VoterCount);
        Assert.False(leader.Server.Store.Current.Knows(FormatVersion.Release21));
    }

    /// <summary>Without the ledgers, the data directories are as an earlier release has left them.</summary>
    [Theory]
    [InlineData(null, true)]
    [InlineData(InfoOf20, false)]
    public async Task The_release_that_created_its_data_decides_about_an_upgraded_voter(string? info, bool isAccepted)
    {
        ServerAgent silent = await _servers.FormAsync(3);
        foreach (ServerAgent server in _servers.All)
        {
            await server.StopAsync();
            File.Delete(server.RaftFile("formats"));
        }

        if (info is not null)
        {
            await File.WriteAllTextAsync(silent.RaftFile("peers.info"), info, Token);
        }

        await _servers.RestartAsync([.. _servers.All]);
        await AwaitLedgersAsync();
        await silent.StopAsync();

        (int status, string text) = await WriteIntentionAsync(await _servers.LeaderAsync());

        Assert.Equal(isAccepted ? 200 : 500, status);
        Assert.Contains(isAccepted ? "true" : "does not answer, and may be of an older release", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(InfoOf22, FormatVersion.Release22)]
    [InlineData(InfoOf21, FormatVersion.Release21)]
    [InlineData(InfoOf20, FormatVersion.Initial)]
    [InlineData(null, FormatVersion.Initial)]
    public void The_text_of_peers_info_tells_the_first_release(string? info, FormatVersion expected)
    {
        using var directory = new TemporaryDirectory();
        if (info is not null)
        {
            File.WriteAllText(Path.Combine(directory.Path, "peers.info"), info);
        }

        Assert.Equal(expected, DirectoryOrigin.FormatOf(directory.Path));
    }

    private static Task<(int Status, string Text)> WriteIntentionAsync(ServerAgent server) =>
        server.CallAsync("PUT", "/v1/connect/intentions/exact?source=web&destination=db", """{"Action":"allow"}""");

    private static int CountStoredEntries(ServerAgent server)
    {
        var file = new LineFile(PhysicalFileSystem.Instance, server.RaftFile(string.Empty), "formats", "a ledger");
        return file.Read(FormatLedger.Parse)?.Entries.Count() ?? 0;
    }

    private Task AwaitLedgersAsync() =>
        clock.UntilAsync(() => _servers.All.All(static server => CountStoredEntries(server) == 3), "all servers know all others");
}
