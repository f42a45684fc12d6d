using System.Security.Cryptography;
using System.Text.Json;

namespace K8sConsul.EndToEnd.Tests.Size;

/// <summary>A client agent, between a real server and simulated sidecars. The bytes are those between the agent and its sidecars.</summary>
public abstract partial class SizeTests
{
    /// <summary>For one proxy: its request, and a response with one upstream and the parts that every feed has.</summary>
    private const int FeedChangeBytesMax = 16 * KiB;

    /// <summary>Of one instance in a list.</summary>
    private const int InstanceBytesMax = 2 * KiB;

    /// <summary>For limits that only the program under test is to reach.</summary>
    private const int LargeServerMebibytes = 2048;

    private const string Transparent = """ "Mode": "transparent" """;

    /// <summary>The server sends a new instance once, and each sidecar gets only that instance.</summary>
    [Fact]
    public async Task An_agent_serves_110_sidecars_with_a_token_each_and_ten_upstreams_of_300_instances()
    {
        const int Upstreams = 10;
        const int Instances = 300;
        int count = Scaled(110);

        (LimitedProgram agent, CountingRelay relay, Func<int, Task> addInstance) = await StartUpstreamsAsync(count, Upstreams, Instances);

        Cost cost = await MeasureAsync(agent, () => relay.Bytes, addInstance);
        Cost fromServer = await MeasureAsync(agent, _site.CountServerBytes, number => addInstance(Changes + number));

        string scenario = $"{count} sidecars, {Upstreams} upstreams of {Instances} instances";
        Report(agent, scenario, "a new instance", cost, count * FeedChangeBytesMax);

        // This leaves room for heartbeats. One forwarded read has 300 instances, and a copy for each token would get one each.
        Report(agent, scenario, "the same, with the bytes from the server", fromServer, bytesMax: 8 * InstanceBytesMax);
        Assert.Equal(0, await _site.CountRefusedViewsAsync());
    }

    [Fact]
    public async Task An_agent_with_250_sidecars_on_its_machine_still_serves_other_local_callers()
    {
        const int Callers = 100;
        int count = Scaled(250);
        (LimitedProgram agent, CountingRelay relay, Func<int, Task> add) = await StartUpstreamsAsync(count, upstreams: 1, instances: 1);
        Cost cost = await MeasureAsync(agent, () => relay.Bytes, add);
        int connections = relay.Connections;

        // Each client keeps its connection open.
        HttpClient[] callers = [.. Enumerable.Range(0, Callers).Select(_ => new HttpClient { BaseAddress = _site.Agent.Http.BaseAddress })];
        try
        {
            foreach (HttpClient caller in callers)
            {
                Assert.Contains(_site.Server.RpcAddress, await caller.GetStringAsync("/v1/status/leader"));
            }
        }
        finally
        {
            Array.ForEach(callers, static caller => caller.Dispose());
        }

        Report(agent, $"{count} sidecars with {connections} connections", "a new instance", cost, count * FeedChangeBytesMax);
    }

    [Fact]
    public async Task A_new_service_costs_an_agent_with_110_transparent_sidecars_only_that_service()
    {
        int count = Scaled(110);
        LimitedProgram agent = await StartMeshAsync();
        CountingRelay relay = _site.Own(new CountingRelay(_site.Agent.HttpPort));
        List<SimulatedSidecar> sidecars = await StartSidecarsAsync(relay, count, Transparent);

        Cost cost = await MeasureNewServiceAsync(agent, relay, sidecars, Services);

        Report(agent, $"{count} transparent sidecars, {Services:N0} services", "a new service", cost, count * FeedChangeBytesMax);
        Assert.Equal(0, await _site.CountRefusedViewsAsync());
    }

    /// <summary>The goal for the processor time is at most three times as much.</summary>
    protected async Task CompareMeshesAsync()
    {
        const int Count = 30;
        const int Few = 100;
        const int Many = 1000;
        await _site.StartServerAsync();
        await SizeSite.ForEachAsync(Few, number => _site.RegisterPodAsync(number));
        LimitedProgram agent = await _site.StartAgentAsync();
        CountingRelay relay = _site.Own(new CountingRelay(_site.Agent.HttpPort));
        List<SimulatedSidecar> sidecars = await StartSidecarsAsync(relay, Count, Transparent);

        Cost few = await MeasureNewServiceAsync(agent, relay, sidecars, Few);
        Report(agent, $"{Count} transparent sidecars, {Few} services", "a new service", few, Count * FeedChangeBytesMax);
        await SizeSite.ForEachAsync(Many - Few, number => _site.RegisterPodAsync(Few + number));
        Cost many = await MeasureNewServiceAsync(agent, relay, sidecars, Many);

        string change = $"a new service, at {many.Processor / few.Processor:0.0} times the CPU among {Few}";
        Report(agent, $"{Count} transparent sidecars, {Many:N0} services", change, many, bytesMax: few.Bytes * 3 / 2);
    }

    /// <summary>The instances have the largest metadata, so that few fill the views. The bytes are those from the server.</summary>
    protected async Task OverfillAgentAsync()
    {
        const int Count = 100;
        const int Instances = 20;
        await _site.StartServerAsync(LargeServerMebibytes);
        await SizeSite.ForEachAsync(Count * Instances, number => RegisterAsync(number / Instances, copy: number % Instances));
        LimitedProgram agent = await _site.StartAgentAsync();

        for (int number = 0; number < Count; number++)
        {
            Assert.Equal(Instances, await CountInstancesAsync(number));
        }

        double refused = await _site.CountRefusedViewsAsync();
        Assert.InRange(refused, 1, double.MaxValue);
        await AddInstanceAsync(Count - 1, copy: Instances);
        Cost cost = await MeasureAsync(agent, _site.CountServerBytes, number => AddInstanceAsync(0, Instances + number));

        // An instance has 32 KiB, so a forwarded read would have 640 KiB.
        string scenario = $"past its limit with {Count} large services, {refused} views refused";
        Report(agent, scenario, "a new instance of a view that it has kept", cost, bytesMax: 128 * KiB);

        async Task AddInstanceAsync(int number, int copy)
        {
            await RegisterAsync(number, copy);
            await _site.UntilAsync("the agent returns the new instance", async () => await CountInstancesAsync(number) == copy + 1);
        }

        async Task<int> CountInstancesAsync(int number)
        {
            string path = $"/v1/health/service/{SizeSite.ServiceName(number)}?cached";
            return (await _site.Agent.Http.GetFromJsonAsync<JsonElement>(path)).GetArrayLength();
        }

        Task RegisterAsync(int number, int copy)
        {
            var meta = Enumerable.Range(0, 64).ToDictionary(static key => $"k{key}", static _ => RandomNumberGenerator.GetHexString(512));
            var service = new { Service = SizeSite.ServiceName(number), Meta = meta };
            var registration = new { Node = $"node-{copy}", Address = "127.1.255.1", Service = service };
            return _site.Server.PutAsync("catalog/register", JsonSerializer.Serialize(registration));
        }
    }

    /// <summary>Starts a server with one pod of each service, and a client agent.</summary>
    /// <param name="port">At which all instances listen, if they are called.</param>
    /// <returns>The client agent.</returns>
    private async Task<LimitedProgram> StartMeshAsync(int? port = null)
    {
        await _site.StartServerAsync();
        await SizeSite.ForEachAsync(Services, number => _site.RegisterPodAsync(number, port: port));
        return await _site.StartAgentAsync();
    }

    /// <summary>Waits until the sidecars know all services, and then adds services.</summary>
    private async Task<Cost> MeasureNewServiceAsync(
        LimitedProgram agent, CountingRelay relay, List<SimulatedSidecar> sidecars, int services)
    {
        await UntilAllAsync(sidecars, "has all other services", sidecar => sidecar.UpstreamCount >= services - 1);
        return await MeasureAsync(agent, () => relay.Bytes, async number =>
        {
            await _site.RegisterPodAsync(services + number);
            await UntilAllAsync(sidecars, "has the new service", sidecar => sidecar.HasUpstream(SizeSite.ServiceName(services + number)));
        });
    }

    /// <returns>Also a change, which adds an instance and waits for the sidecars. Its numbers must ascend from 0.</returns>
    private async Task<(LimitedProgram Agent, CountingRelay Relay, Func<int, Task> AddInstance)> StartUpstreamsAsync(
        int count, int upstreams, int instances)
    {
        // The sidecars' own services have the numbers below the count.
        int total = upstreams * instances;
        await _site.StartServerAsync();
        await SizeSite.ForEachAsync(total, number => _site.RegisterPodAsync(count + (number / instances), copy: number % instances));
        LimitedProgram agent = await _site.StartAgentAsync();
        CountingRelay relay = _site.Own(new CountingRelay(_site.Agent.HttpPort));
        IEnumerable<string> declared = Enumerable.Range(count, upstreams)
            .Select(static number => $$"""{"DestinationName": "{{SizeSite.ServiceName(number)}}", "LocalBindPort": {{Ports.Take()}} }""");
        List<SimulatedSidecar> sidecars = await StartSidecarsAsync(relay, count, $""" "Upstreams": [{string.Join(',', declared)}] """);
        await UntilAllAsync(sidecars, "has all instances", sidecar => sidecar.InstanceCount == total);
        return (agent, relay, AddInstanceAsync);

        async Task AddInstanceAsync(int number)
        {
            await _site.RegisterPodAsync(count, copy: instances + number);
            await UntilAllAsync(sidecars, "has the new instance", sidecar => sidecar.InstanceCount == total + number + 1);
        }
    }

    /// <summary>All start at once, as after a restart of their node. Each is of another service.</summary>
    private async Task<List<SimulatedSidecar>> StartSidecarsAsync(CountingRelay relay, int count, string settings)
    {
        List<(string Id, string Token)> registered = [];
        for (int number = 0; number < count; number++)
        {
            registered.Add(await _site.RegisterSidecarAsync(SizeSite.ServiceName(number), settings));
        }

        return registered.ConvertAll(one => _site.Own(new SimulatedSidecar(relay.Address, one.Id, one.Token)));
    }

    private Task UntilAllAsync(List<SimulatedSidecar> sidecars, string what, Predicate<SimulatedSidecar> condition) => _site.UntilAsync(
        "every sidecar " + what,
        () => sidecars.TrueForAll(condition),
        () => string.Join('\n', sidecars
            .Where(sidecar => !condition(sidecar))
            .CountBy(static sidecar => $"{sidecar.UpstreamCount} upstreams, {sidecar.InstanceCount} instances. {sidecar.Error}")));
}
