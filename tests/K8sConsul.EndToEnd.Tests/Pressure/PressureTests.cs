using System.Diagnostics;
using K8sConsul.Agent.Tests.Requests;

namespace K8sConsul.EndToEnd.Tests.Pressure;

/// <summary>
/// Goal: whatever callers do, no agent runs out of memory, no write is lost, and small writes and DNS go on. Method: real agents in cgroups
/// go through seeded episodes, in each of which a job rewrites the stored values beside several loads and a disturbed follower.
/// </summary>
[FullTier(Part.Faults)]
[Collection(nameof(AloneCollection))]
public sealed class PressureTests : IAsyncDisposable
{
    private const int LimitMebibytes = 256;
    private const int Episodes = 6;
    private const int Rewrites = 3;

    /// <summary>About what the values may take. The program and the large service take the rest of the data's share.</summary>
    private const long RoomBytes = LimitMebibytes * 1024L * 1024 * 42 / 100;

    private readonly PressureSite _site = new() { LimitMebibytes = LimitMebibytes };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public Task No_mix_of_loads_exhausts_the_memory_of_an_agent()
    {
        FreshSeed seed = FreshSeed.Take(fallback: 1);
        return RunAsync(Enumerable.Range(seed.Value, Episodes).Select(next => Episode.FromSeed(next, agents: 4)));
    }

    [Theory]
    [InlineData(377692638)] // Thousands of connections and blocking queries arrive at a client agent that is full.
    [InlineData(990984313)] // A generated write meets idle connections at a server.
    public Task An_episode_that_once_stopped_an_agent_does_not(int seed) => RunAsync([Episode.FromSeed(seed, agents: 4)]);

    [Fact]
    public Task Slow_readers_at_every_server_block_no_write() =>
        RunAsync([new Episode(40, 100_000, LoadsComeFirst: false, Disturbance.None, AtEachServer(LoadKind.SlowLists))]);

    [Fact]
    public Task Watchers_that_arrive_at_once_at_every_server_give_way() =>
        RunAsync([new Episode(70, 50_000, LoadsComeFirst: false, Disturbance.None, AtEachServer(LoadKind.Reconnections))]);

    [Fact]
    public Task Idle_connections_give_way() =>
        RunAsync([new Episode(70, 50_000, LoadsComeFirst: false, Disturbance.None, [new Load(LoadKind.IdleConnections, 0, Seed: 0)])]);

    [Fact]
    public async Task A_follower_catches_up_by_a_snapshot_that_does_not_fit_beside_its_state()
    {
        await RunAsync([new Episode(100, 100_000, LoadsComeFirst: false, Disturbance.Absence, [])]);

        Assert.Contains(_site.Servers, server => server.Log.Contains("does not fit beside the present state", StringComparison.Ordinal));
    }

    [Fact]
    public Task Servers_with_registrations_of_their_own_survive_full_data() =>
        RunAsync([new Episode(100, 500_000, LoadsComeFirst: true, Disturbance.Restart, AtEachServer(LoadKind.Registrations))]);

    public ValueTask DisposeAsync() => _site.DisposeAsync();

    private static Load[] AtEachServer(LoadKind kind) => [.. Enumerable.Range(0, 3).Select(server => new Load(kind, server, Seed: server))];

    private static void Say(string text) => TestContext.Current.TestOutputHelper?.WriteLine(text);

    private async Task RunAsync(IEnumerable<Episode> episodes)
    {
        try
        {
            await _site.StartAsync();
            foreach (Episode episode in episodes)
            {
                await RunAsync(episode);
            }

            foreach (AgentProcess agent in _site.Agents)
            {
                await _site.UntilAsync(
                    $"{agent.Name} gives its memory back",
                    () => Task.FromResult(_site.ProgramOf(agent).PrivateMebibytes < LimitMebibytes / 2));
            }
        }
        catch
        {
            foreach (AgentProcess agent in _site.Agents)
            {
                Say($"--- {agent.Name}\n{string.Join('\n', agent.Log.Split('\n').TakeLast(60).Select(Reply.Shorten))}");
            }

            throw;
        }
    }

    private async Task RunAsync(Episode episode)
    {
        Say($"{DateTime.UtcNow:T} {episode}");
        long started = Stopwatch.GetTimestamp();
        var values = new StoredValues(episode.ValueBytes);
        AgentProcess leader = await _site.LeaderAsync();
        AgentProcess follower = _site.Servers.First(server => server != leader);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        List<Task> running = [.. StartCanaries(episode, follower, ended.Token)];
        try
        {
            running.AddRange(StartLoads(episode.LoadsComeFirst ? episode.Loads : [], ended.Token));
            await FillAsync(episode, values, leader);
            running.AddRange(StartLoads(episode.LoadsComeFirst ? [] : episode.Loads, ended.Token));
            await DisturbAsync(episode.Disturbance, leader, follower, values);
            await _site.WaitUntilEqualAsync();
        }
        finally
        {
            await ended.EndAsync(Task.WhenAll(running));
        }

        Say($"{values.Bytes >> 20} MiB of values, {values.Failures} rewrites failed, {Stopwatch.GetElapsedTime(started).TotalSeconds:0} s");
        _site.AssertNoFault();
        foreach (AgentProcess server in _site.Servers)
        {
            await values.AssertStoredAsync(server, Stop);
        }

        if (episode.Loads.All(load => load.Kind == LoadKind.SlowLists) && !episode.MayBeFull)
        {
            Assert.Equal(0, values.Failures);
        }

        await _site.EmptyAsync();
    }

    private async Task FillAsync(Episode episode, StoredValues values, AgentProcess leader)
    {
        long bytes = episode.FillPercent == 100 ? long.MaxValue : RoomBytes * episode.FillPercent / 100;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        timeout.CancelAfter(3 * Eventually.Timeout);
        await values.FillAsync(_site.CallerAt(leader), bytes, timeout.Token);
        Assert.True(episode.MayBeFull || values.Bytes >= bytes, $"the data is full with only {values.Bytes >> 20} MiB of values");
    }

    private IEnumerable<Task> StartLoads(IEnumerable<Load> loads, CancellationToken ended) =>
        loads.Select(
            load => Task.Run(() => new Loads(_site.CallerAt(_site.Agents[load.Agent]), load.Seed, ended).RunAsync(load.Kind), ended));

    private IEnumerable<Task> StartCanaries(Episode episode, AgentProcess follower, CancellationToken ended)
    {
        foreach (AgentProcess agent in _site.Agents)
        {
            bool mayBeDown = agent == follower && episode.Disturbance != Disturbance.None;
            var canary = new Canary(_site.CallerAt(agent), _site.Faults, mayBeDown);
            yield return canary.LookUpAsync(ended);
            if (!episode.MayBeFull)
            {
                yield return canary.WriteAsync(ended);
            }
        }
    }

    /// <summary>Rewrites all values several times, of which the middle ones meet the disturbance.</summary>
    private async Task DisturbAsync(Disturbance disturbance, AgentProcess leader, AgentProcess follower, StoredValues values)
    {
        await RewriteAsync(times: 1);
        _site.AssertNoFault();
        switch (disturbance)
        {
            case Disturbance.Restart:
                await follower.KillAsync();
                follower.Start();
                await RewriteAsync(Rewrites);
                break;
            case Disturbance.Absence:
                await follower.KillAsync();
                await RewriteAsync(Rewrites);
                follower.Start();
                break;
            case Disturbance.Pause:
                await follower.SendSignalAsync("STOP");
                await RewriteAsync(times: 1);
                await follower.SendSignalAsync("CONT");
                break;
            case Disturbance.SlowDisk:
                await using (await FlushFault.DelayAsync(follower.ProcessId, TimeSpan.FromMilliseconds(300)))
                {
                    await RewriteAsync(Rewrites);
                }

                break;
            default:
                await RewriteAsync(Rewrites);
                break;
        }

        await RewriteAsync(times: 1);

        async Task RewriteAsync(int times)
        {
            for (int i = 0; i < times; i++)
            {
                await values.RewriteAsync(_site.CallerAt(leader), Stop);
            }
        }
    }
}
