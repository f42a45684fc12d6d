using Google.Protobuf;
using K8sConsul.Server.MeshCatalog;
using K8sConsul.Server.Subscriptions;

namespace K8sConsul.EndToEnd.Tests.Size;

/// <summary>Half of all agents, which one server of three has while another is down. Each service has a sidecar at one of them.</summary>
internal sealed class SimulatedFleet : IAsyncDisposable
{
    private const int SidecarsPerAgent = 2;

    private readonly SizeSite _site;
    private readonly PodLogin _login = new();
    private readonly SimulatedAgent[] _agents;

    /// <summary>By the number of a service, the token of its sidecar.</summary>
    private readonly string[] _tokens;

    public SimulatedFleet(SizeSite site, int services)
    {
        _site = site;
        _tokens = new string[services];
        _agents = new SimulatedAgent[services / SidecarsPerAgent];
    }

    public IReadOnlyList<SimulatedAgent> Agents => _agents;

    public long ReceivedBytes => _agents.Sum(static agent => agent.ReceivedBytes);

    /// <summary>Starts the agents, some at a time, and waits until every sidecar has its configuration.</summary>
    public async Task StartAsync()
    {
        await _login.ConfigureAsync(_site.Server);
        await SizeSite.ForEachAsync(_agents.Length, StartAgentAsync, workers: 64);
    }

    /// <summary>Replaces the pod of a service by a new one at the same agent, with its own token, certificate and instance.</summary>
    public async Task ReplacePodAsync(int number)
    {
        SimulatedAgent agent = _agents[number % _agents.Length];
        string former = _tokens[number];
        await AddPodAsync(agent, number);
        await PodLogin.GetCertificateAsync(agent, SizeSite.ServiceName(number), _tokens[number]);
        await UntilCurrentAsync(agent);
        await _site.RegisterPodAsync(number, copy: 1);
        await _site.DeregisterPodAsync(number);
        agent.RemoveSidecar(former);
        await PodLogin.LogOutAsync(agent, former);
    }

    /// <summary>Makes every agent offer its directory and its DNS reserve on its next stream.</summary>
    /// <remarks>All agents hold the same, so only the first has hashed its entries. None may have changed since the start.</remarks>
    public void OfferCopies()
    {
        Dictionary<string, ByteString> digests = _agents[0].Hashes!
            .Where(static topic => topic.Key != MeshTopics.ProxyInputs.Name)
            .ToDictionary(static topic => topic.Key, static topic => DigestsOf(topic.Value));
        Array.ForEach(_agents, agent => agent.HeldDigests = digests);

        static ByteString DigestsOf(List<UInt128> hashes) =>
            ByteString.CopyFrom(BucketDigests.Of(hashes, hashes.Count, BucketDigests.BucketCountFor(hashes.Count)));
    }

    /// <summary>Fails at once if the server ends a subscription.</summary>
    public Task UntilAllAsync(string what, Func<SimulatedAgent, bool> condition) => UntilAsync(_agents, "every agent " + what, condition);

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_agents.OfType<SimulatedAgent>().Select(static agent => agent.DisposeAsync().AsTask()));
        _login.Dispose();
    }

    private async Task StartAgentAsync(int number)
    {
        var agent = new SimulatedAgent($"node-{number}", _site.Server.ServerPort) { Hashes = number == 0 ? [] : null };
        _agents[number] = agent;
        agent.SubscribeToReserve(SizeSite.ManagementToken);
        for (int service = number; service < _tokens.Length; service += _agents.Length)
        {
            await AddPodAsync(agent, service);
        }

        await UntilCurrentAsync(agent);
    }

    private async Task AddPodAsync(SimulatedAgent agent, int number)
    {
        _tokens[number] = await _login.LogInAsync(agent, SizeSite.ServiceName(number));
        agent.AddSidecar(SizeSite.ServiceName(number), _tokens[number]);
    }

    private Task UntilCurrentAsync(SimulatedAgent agent) =>
        UntilAsync([agent], $"{agent.Source.Node} has all its views", static one => one.IsCurrent);

    private Task UntilAsync(SimulatedAgent[] agents, string what, Func<SimulatedAgent, bool> condition) => _site.UntilAsync(
        what,
        () =>
        {
            bool holds = agents.All(condition);
            SimulatedAgent? refused = Array.Find(agents, static agent => agent.Closed > 0);
            Assert.True(refused is null, $"{refused?.Source.Node} has lost subscriptions, {refused?.ClosedForMemory} for lack of memory");
            return holds;
        },
        () => string.Join('\n', agents.Where(agent => !condition(agent)).CountBy(static agent => agent.LastError)));
}
