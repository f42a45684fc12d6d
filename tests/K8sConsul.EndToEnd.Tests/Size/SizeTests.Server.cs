using System.Net;
using System.Security.Cryptography;
using K8sConsul.Api;

namespace K8sConsul.EndToEnd.Tests.Size;

/// <summary>A server among simulated agents. The bytes are those of the updates that it sends them.</summary>
public abstract partial class SizeTests
{
    /// <summary>For one agent: a few records, or the inputs of a sidecar that joins the copies which the agent has.</summary>
    private const int UpdateBytesMax = 2 * KiB;

    /// <summary>For one agent: the records of two instances in its DNS reserve.</summary>
    private const int ReserveChangeBytesMax = 512;

    private string Fleet => $"{Services:N0} transparent services, {Services / 2:N0} agents";

    [Fact]
    public async Task A_server_takes_writes_while_the_sidecars_of_5000_transparent_services_read_their_configuration()
    {
        (LimitedProgram server, SimulatedFleet fleet) = await StartFleetAsync();

        Cost cost = await MeasureAsync(server, () => fleet.ReceivedBytes, async number =>
        {
            string name = SizeSite.ServiceName(Services + number);
            await _site.RegisterPodAsync(Services + number);
            await fleet.UntilAllAsync("has " + name, agent => agent.LastDirectoryChange.Contains(name));
        });

        Report(server, Fleet, "a new service", cost, fleet.Agents.Count * UpdateBytesMax);
    }

    [Fact]
    public async Task All_agents_subscribe_again_after_a_restart_of_their_server_and_get_only_what_they_lack()
    {
        (LimitedProgram server, SimulatedFleet fleet) = await StartFleetAsync();
        fleet.OfferCopies();
        long bytes = fleet.ReceivedBytes;
        Dictionary<SimulatedAgent, int> streams = fleet.Agents.ToDictionary(static agent => agent, static agent => agent.Streams);

        await _site.Server.KillAsync();
        _site.Server.Start();
        await _site.UntilAsync("the server takes a write", async () =>
        {
            await _site.Server.PutKeyAsync("restarted", "yes");
            return true;
        });
        await WhileWritingAsync(() => fleet.UntilAllAsync("is current again", agent => agent.Streams > streams[agent] && agent.IsCurrent));

        var cost = new Cost(server.ProcessorTime, fleet.ReceivedBytes - bytes);
        Report(server, Fleet, "its restart, until all agents are current", cost, fleet.Agents.Count * 4 * UpdateBytesMax);
    }

    /// <summary>The pods are replaced a hundred at a time. The row has the mean of one.</summary>
    [Fact]
    public async Task In_a_rollout_1000_pods_log_in_and_get_certificates_and_no_other_sidecar_is_sent_anything()
    {
        int pods = Scaled(1000);
        (LimitedProgram server, SimulatedFleet fleet) = await StartFleetAsync();
        var before = new Cost(server.ProcessorTime, fleet.ReceivedBytes);
        int others = EntriesOfOthers();

        await WhileWritingAsync(() => SizeSite.ForEachAsync(pods, fleet.ReplacePodAsync, workers: 100));

        var cost = new Cost((server.ProcessorTime - before.Processor) / pods, (fleet.ReceivedBytes - before.Bytes) / pods);
        long bytesMax = UpdateBytesMax + (fleet.Agents.Count * ReserveChangeBytesMax);
        Report(server, $"{Fleet}, a rollout of {pods:N0} pods", "a pod's token, certificate and instance", cost, bytesMax);
        Assert.Equal(others, EntriesOfOthers());
        await fleet.UntilAllAsync("still has its views", static agent => agent.IsCurrent);

        int EntriesOfOthers() => fleet.Agents.Skip(pods).Sum(static agent => agent.MeshEntries);
    }

    /// <summary>Subscriptions give way to data, and their agents then forward the reads. The bytes are those of such a read.</summary>
    [Fact]
    public async Task A_full_server_refuses_more_data_with_the_cause_and_still_serves_every_agent()
    {
        const int ValueBytes = 256 * KiB;
        (LimitedProgram server, SimulatedFleet fleet) = await StartFleetAsync();

        // docs/operate/sizing.md promises 240 MiB, less 52 KiB for each agent.
        // The catalog and the tokens take at most 50 MiB of that, and views take nothing.
        int valuesMin = (((240 - 50) * KiB * KiB) - (fleet.Agents.Count * 52 * KiB)) / ValueBytes;
        byte[] value = RandomNumberGenerator.GetBytes(ValueBytes);
        int stored = 0;
        (HttpStatusCode Status, string Text) last;
        while ((last = await PutValueAsync()).Status == HttpStatusCode.OK)
        {
            stored++;
        }

        Assert.Equal(HttpStatusCode.ServiceUnavailable, last.Status);
        Assert.Matches(@"^Not enough memory: the data has reached the \d+ MiB that it may take", last.Text);
        long bytes = 0;
        await SizeSite.ForEachAsync(fleet.Agents.Count, ReadInstancesAsync);
        Cost cost = await MeasureAsync(server, () => bytes, ReadInstancesAsync);

        string scenario = $"{Fleet}, full with {stored * ValueBytes / KiB / KiB} MiB of values, "
            + $"{fleet.Agents.Sum(static agent => agent.Closed):N0} subscriptions ended";
        Report(server, scenario, "a forwarded read", cost, InstanceBytesMax);
        Assert.All(fleet.Agents, static agent => Assert.Equal(agent.Closed, agent.ClosedForMemory));
        await _site.DeregisterPodAsync(0);
        Assert.InRange(stored, valuesMin, int.MaxValue);

        async Task<(HttpStatusCode, string)> PutValueAsync()
        {
            using var content = new ByteArrayContent(value);
            using HttpResponseMessage response = await _site.Server.Http.PutAsync($"/v1/kv/values/{stored}", content);
            return (response.StatusCode, await response.Content.ReadAsStringAsync());
        }

        async Task ReadInstancesAsync(int number)
        {
            SimulatedAgent agent = fleet.Agents[number];
            string path = "/v1/health/connect/" + SizeSite.ServiceName(number);
            var request = new ApiRequest { Method = "GET", Path = path, Token = SizeSite.ManagementToken, Source = agent.Source };
            using ApiResponse response = await agent.ForwardAsync(request, TestContext.Current.CancellationToken);
            Assert.Equal(200, response.Status);
            Assert.Equal(1, response.Body.Span.Count("\"DestinationServiceName\""u8));
            Interlocked.Add(ref bytes, response.Body.Length);
        }
    }

    private async Task<(LimitedProgram Server, SimulatedFleet Fleet)> StartFleetAsync()
    {
        LimitedProgram server = await _site.StartServerAsync();
        await SizeSite.ForEachAsync(Services, number => _site.RegisterPodAsync(number));
        SimulatedFleet fleet = _site.Own(new SimulatedFleet(_site, Services));
        await WhileWritingAsync(fleet.StartAsync);
        return (server, fleet);
    }

    /// <summary>Fails if the server refuses a write meanwhile.</summary>
    private async Task WhileWritingAsync(Func<Task> work)
    {
        await using var writes = new WriteLoad([_site.Server], Guid.NewGuid().ToString(), connections: 1);
        writes.Start();
        await work();
        await writes.NextAcknowledgementAsync();
        await writes.StopAsync();
        Assert.Equal(0, writes.Failed);
    }
}
