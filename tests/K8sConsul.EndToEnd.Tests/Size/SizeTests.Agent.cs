namespace K8sConsul.EndToEnd.Tests.Size;

/// <summary>A client agent, between a real server and simulated sidecars. The bytes are those between the agent and its sidecars.</summary>
public abstract partial class SizeTests
{
    /// <summary>For one proxy: its request, and a response with one upstream and the parts that every feed has.</summary>
    private const int FeedChangeBytesMax = 16 * KiB;

    /// <summary>Of one instance in a list.</summary>
    private const int InstanceBytesMax = 2 * KiB;

    /// <summary>A sidecar gets the list of the upstream that has changed, and none of the others.</summary>
    [Fact]
    public async Task An_agent_serves_110_sidecars_with_a_token_each_and_ten_upstreams_of_300_instances()
    {
        const int Upstreams = 10;
        const int Instances = 300;
        int count = Scaled(110);

        (LimitedProgram agent, _, Cost cost) = await MeasureNewInstanceAsync(count, Upstreams, Instances);

        string scenario = $"{count} sidecars, {Upstreams} upstreams of {Instances} instances";
        Report(agent, scenario, "a new instance", cost, bytesMax: count * (Instances + Changes) * InstanceBytesMax);
    }

    [Fact]
    public async Task An_agent_with_250_sidecars_on_its_machine_still_serves_other_local_callers()
    {
        const int Callers = 100;
        int count = Scaled(250);
        (LimitedProgram agent, CountingRelay relay, Cost cost) = await MeasureNewInstanceAsync(count, upstreams: 1, instances: 1);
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
    public async Task A_new_service_costs_an_agent_with_30_transparent_sidecars_only_that_service()
    {
        const int Count = 30;
        LimitedProgram agent = await StartMeshAsync();
        CountingRelay relay = _site.Own(new CountingRelay(_site.Agent.HttpPort));
        List<SimulatedSidecar> sidecars = await StartSidecarsAsync(relay, Count, """ "Mode": "transparent" """);
        await UntilAllAsync(sidecars, "has all other services", sidecar => sidecar.UpstreamCount >= Services - 1);

        Cost cost = await MeasureAsync(agent, () => relay.Bytes, async number =>
        {
            await _site.RegisterPodAsync(Services + number);
            await UntilAllAsync(sidecars, "has the new service", sidecar => sidecar.HasUpstream(SizeSite.ServiceName(Services + number)));
        });

        Report(agent, $"{Count} transparent sidecars, {Services:N0} services", "a new service", cost, Count * FeedChangeBytesMax);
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

    private async Task<(LimitedProgram Agent, CountingRelay Relay, Cost Cost)> MeasureNewInstanceAsync(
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

        Cost cost = await MeasureAsync(agent, () => relay.Bytes, async number =>
        {
            await _site.RegisterPodAsync(count, copy: instances + number);
            await UntilAllAsync(sidecars, "has the new instance", sidecar => sidecar.InstanceCount == total + number + 1);
        });
        return (agent, relay, cost);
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
