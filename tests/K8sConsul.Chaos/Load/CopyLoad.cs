using K8sConsul.Chaos.Cluster;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Chaos.Load;

/// <summary>The watchers that keep copies of the load's keys, in the default and the stale mode.</summary>
internal sealed class CopyLoad : IDisposable
{
    /// <summary>It may not read some keys of each prefix.</summary>
    private const string RestrictedToken = "c4a05c4a-0000-4000-8000-000000000002";

    private const string AsManager = "?token=" + AgentSetup.ManagementToken;
    private const string LastKey = "end";

    private static readonly string[] _prefixes = [KeySpace.Prefix, Subject.Root];

    private readonly AgentCluster _cluster;

    public CopyLoad(AgentCluster cluster, CopyBug bug, Random seeds)
    {
        _cluster = cluster;
        string[] addresses = [.. cluster.Agents.Select(AddressOf)];
        Watchers =
        [
            .. _prefixes.SelectMany(prefix => Enumerable.Repeat(prefix, 2))
                .Select(prefix => new CopyWatcher(prefix, addresses, [string.Empty, RestrictedToken], seeds.Next()) { Bug = bug }),
        ];
    }

    public IReadOnlyList<CopyWatcher> Watchers { get; }

    public static async Task CreateTokenAsync(AgentCluster cluster)
    {
        string policy = $$"""
            {"Name": "restricted", "Rules":
              "key_prefix \"{{KeySpace.Prefix}}hot/\" { policy = \"deny\" } key_prefix \"{{Subject.Root}}beta/\" { policy = \"deny\" }"}
            """;
        const string Token = $$"""{"SecretID": "{{RestrictedToken}}", "Policies": [{"Name": "restricted"}]}""";
        await cluster.InsistAsync(cluster.Servers[0], "PUT", "/v1/acl/policy" + AsManager, policy);
        await cluster.InsistAsync(cluster.Servers[0], "PUT", "/v1/acl/token" + AsManager, Token);
    }

    public Task RunAsync(CancellationToken cancellationToken) => Task.WhenAll(
        Watchers.Select((watcher, n) => Task.Run(() => watcher.RunAsync(n % 2 == 1, cancellationToken), CancellationToken.None)));

    /// <summary>While the watchers run: writes a last key below each prefix, and waits until it has woken them all.</summary>
    public async Task FinishAsync()
    {
        foreach (string prefix in _prefixes)
        {
            await _cluster.InsistAsync(_cluster.LeaderOr(0), "PUT", $"/v1/kv/{prefix}{LastKey}");
        }

        await _cluster.UntilAsync("all copies have the last key", () => Task.FromResult(Watchers.All(HasEnded)));

        static bool HasEnded(CopyWatcher watcher) =>
            watcher.Violation is not null || watcher.Keys.Any(entry => entry.Key == watcher.Prefix + LastKey);
    }

    /// <summary>After the watchers have stopped.</summary>
    public async Task RunScenarioAsync()
    {
        using ConsulClient manager = CopyWatcher.Connect(AddressOf(_cluster.LeaderOr(0)), AgentSetup.ManagementToken);
        await new CopyScenario(manager, Watchers, _cluster.UntilAsync).RunAsync();
    }

    public void Dispose()
    {
        foreach (CopyWatcher watcher in Watchers)
        {
            watcher.Dispose();
        }
    }

    private static string AddressOf(AgentProcess agent) => agent.Address + ":8500";
}
