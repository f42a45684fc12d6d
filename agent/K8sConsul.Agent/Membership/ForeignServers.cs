using System.Collections.Concurrent;
using K8sConsul.Gossip;
using K8sConsul.Logging;
using K8sConsul.Server.Rpc;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Membership;

/// <summary>
/// Finds the servers that run HashiCorp's Consul. Our releases before 2.0 gossip the same tags as Consul 1.8.7, so only a response at
/// the RPC port counts as evidence.
/// </summary>
/// <param name="probe">See <see cref="HashiCorpRpc.ProbeAsync"/>.</param>
public sealed partial class ForeignServers(Func<ServerParts, CancellationToken, Task<RpcProtocol>> probe, TimeProvider time, ILogger logger)
{
    private const int ProbesPerPoolMax = 16;
    private const int CachedProbesMax = 1024;

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan CoalesceInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>The API level that K8sConsul 2.0 gossips.</summary>
    private static readonly Version FirstDistinctBuild = new(1, 22, 0);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Task<RpcProtocol>> _probes = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, bool> _foreign = new(StringComparer.Ordinal);
    private volatile string? _lastFound;
    private volatile Filtered? _filtered;
    private volatile bool _isMigrating;

    /// <summary>That of this agent.</summary>
    public string Datacenter { get; init; } = string.Empty;

    /// <summary>Called when <see cref="IsForeign"/> has become true for a server. It must not block.</summary>
    public Action? OnFound { get; init; }

    /// <summary>A message about the foreign server that was found last; null if there was none.</summary>
    public string? LastFound => _lastFound;

    /// <summary>Does not wait: false until a probe has shown it.</summary>
    public bool IsForeign(Member member) =>
        _lastFound is not null
        && ServerParts.TryParse(member, out ServerParts server)
        && (IsExpected(member, server) || _foreign.ContainsKey(KeyOf(server)));

    /// <summary>
    /// Admits the foreign servers of this datacenter, which is being migrated. It lasts until the agent stops, so that an outage of our
    /// servers does not split the pool.
    /// </summary>
    public void Expect()
    {
        if (!_isMigrating)
        {
            _isMigrating = true;
            _lastFound = "no server of K8sConsul is alive, and this agent cannot use those of HashiCorp's Consul";
            OnFound?.Invoke();
        }
    }

    /// <summary>Waits for at most <see cref="ProbeTimeout"/>.</summary>
    public async Task<bool> IsForeignAsync(Member member) => await IdentifyAsync(member).ConfigureAwait(false) == RpcProtocol.HashiCorp;

    /// <summary>The members without those that may be foreign servers. It waits for at most <see cref="ProbeTimeout"/>.</summary>
    public async Task<MemberList> WithoutDoubtfulAsync(MemberList members)
    {
        Member[] servers = [.. members.All.Where(static member => ServerParts.TryParse(member, out _))];
        RpcProtocol[] found = await Task.WhenAll(servers.Select(IdentifyAsync)).ConfigureAwait(false);
        return members.Without(servers.Where((_, i) => found[i] != RpcProtocol.Other).Select(static server => server.Name));
    }

    /// <summary>The members without the servers that are known to be foreign. It returns the same list until either changes.</summary>
    public MemberList Without(MemberList members)
    {
        if (_lastFound is not { } lastFound)
        {
            return members;
        }

        Filtered? known = _filtered;
        if (known is null || !ReferenceEquals(known.All, members) || !ReferenceEquals(known.LastFound, lastFound))
        {
            known = new Filtered(members, lastFound, members.Without(members.All.Where(IsForeign).Select(static server => server.Name)));
            _filtered = known;
        }

        return known.Own;
    }

    /// <summary>The Raft addresses of the servers that are known to be foreign.</summary>
    public IEnumerable<string> AddressesIn(MemberList members)
    {
        foreach (Member member in members.All.Where(IsForeign))
        {
            if (ServerParts.TryParse(member, out ServerParts server))
            {
                yield return server.RpcAddress.ToString();
            }
        }
    }

    /// <summary>A pool is foreign if most of its responding servers are, so a stray server does not lock our agents out.</summary>
    /// <returns>The reason to stay apart from the pool, or null.</returns>
    public async Task<string?> RefusePoolAsync(IEnumerable<Member> members)
    {
        Member[] servers = [.. members.Where(static member => ServerParts.TryParse(member, out _))];
        NoteMigration(servers);
        if (_isMigrating)
        {
            return null;
        }

        Task<RpcProtocol>[] probes = [.. servers.Take(ProbesPerPoolMax).Select(IdentifyAsync)];

        // The lead of the foreign servers if all open probes find one. A dead server delays a join only while it could decide.
        int lead = probes.Length;
        await foreach (Task<RpcProtocol> done in Task.WhenEach(probes).ConfigureAwait(false))
        {
            lead -= await done.ConfigureAwait(false) switch { RpcProtocol.HashiCorp => 0, RpcProtocol.Unknown => 1, _ => 2 };
            if (lead <= 0)
            {
                return null;
            }
        }

        int first = Array.IndexOf(await Task.WhenAll(probes).ConfigureAwait(false), RpcProtocol.HashiCorp);
        return first < 0 ? null : Describe(servers[first].Name);
    }

    /// <summary>Probes the members of a pool as they appear, and again while they give no response.</summary>
    public async Task WatchAsync(GossipPool pool, CancellationToken cancellationToken)
    {
        while (true)
        {
            Task changed = pool.NextMembersAsync();
            IEnumerable<Member> alive = pool.Members.All.Where(static member => member.Status == MemberStatus.Alive);
            NoteMigration(alive);
            RpcProtocol[] found = await Task.WhenAll(alive.Select(IdentifyAsync)).WaitAsync(cancellationToken).ConfigureAwait(false);
            await (found.Contains(RpcProtocol.Unknown) ? Task.Delay(RetryInterval, time, cancellationToken) : changed)
                .WaitAsync(cancellationToken).ConfigureAwait(false);

            // A large pool changes all the time.
            await Task.Delay(CoalesceInterval, time, cancellationToken).ConfigureAwait(false);
        }
    }

    private void NoteMigration(IEnumerable<Member> members)
    {
        if (members.Any(member => member.Tags.ContainsKey(ConsulTags.MigrationTag) && member.Tag("dc") == Datacenter))
        {
            Expect();
        }
    }

    /// <summary>A migration needs release 2.4 on all our servers, so the tags decide, and nothing is probed or logged.</summary>
    private bool IsExpected(Member member, ServerParts server) =>
        _isMigrating && server.Datacenter == Datacenter && !HasOurTags(member, server);

    private Task<RpcProtocol> IdentifyAsync(Member member)
    {
        if (!ServerParts.TryParse(member, out ServerParts server) || HasOurTags(member, server))
        {
            return Task.FromResult(RpcProtocol.Other);
        }

        if (IsExpected(member, server))
        {
            return Task.FromResult(RpcProtocol.HashiCorp);
        }

        lock (_gate)
        {
            if (_probes.Count >= CachedProbesMax)
            {
                _probes.Clear();
                _foreign.Clear();
            }

            string key = KeyOf(server);
            Task<RpcProtocol> known = _probes.GetValueOrDefault(key) ?? Task.FromResult(RpcProtocol.Unknown);
            return member.Status == MemberStatus.Alive && known is { IsCompletedSuccessfully: true, Result: RpcProtocol.Unknown }
                ? _probes[key] = ProbeAsync(server)
                : known;
        }
    }

    /// <summary>HashiCorp's servers have the tag <c>ft_si</c> since 1.9, so a datacenter of our current servers needs no probes.</summary>
    private static bool HasOurTags(Member member, ServerParts server) =>
        server.Build >= FirstDistinctBuild && server.BuildText.EndsWith(':') && !member.Tags.ContainsKey("ft_si");

    private async Task<RpcProtocol> ProbeAsync(ServerParts server)
    {
        using var timeout = new CancellationTokenSource(ProbeTimeout, time);
        RpcProtocol protocol = await probe(server, timeout.Token).ConfigureAwait(false);
        if (protocol == RpcProtocol.HashiCorp)
        {
            _foreign[KeyOf(server)] = true;
            _lastFound = Describe(server.Name);
            LogFound(server.Name, server.RpcAddress, server.Datacenter);
            OnFound?.Invoke();
        }

        return protocol;
    }

    private static string KeyOf(ServerParts server) => $"{server.Id} {server.RpcAddress} {server.BuildText}";

    private static string Describe(string server) => $"server '{server}' runs HashiCorp's Consul. {HashiCorpRpc.Advice}";

    [LoggerMessage(
        LogEvents.HashiCorpServerFound,
        LogLevel.Error,
        "server runs HashiCorp's Consul. " + HashiCorpRpc.Advice + ": server={Server} address={Address} datacenter={Datacenter}")]
    private partial void LogFound(string server, MemberAddress address, string datacenter);

    private sealed record Filtered(MemberList All, string LastFound, MemberList Own);
}
