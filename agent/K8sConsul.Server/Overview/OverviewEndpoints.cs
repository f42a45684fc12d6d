using System.Buffers;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Gossip;
using K8sConsul.Mesh;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Datacenters;
using K8sConsul.Server.Identity;
using K8sConsul.Server.Membership;
using K8sConsul.State;
using K8sConsul.State.Records;
using K8sConsul.Timing;

namespace K8sConsul.Server.Overview;

/// <summary>
/// <c>/v1/operator/cluster</c>, which Consul does not have: the servers, the LAN pool and the last elections. It works without a leader,
/// because that is when operators need it most.
/// </summary>
public sealed class OverviewEndpoints(
    RaftHost raft, StateStore store, GossipServerDirectory directory, ServerGossip gossip, ReportFetcher reports, OperatorNotes notes, ReadLimits limits, TimeProvider time)
{
    /// <summary>The query parameter with which an election gets time to end, and the other servers get more time to respond.</summary>
    public const string Patient = "patient";

    /// <summary>The query parameter that asks for <see cref="MemberProbes"/>. A blocking query ignores it.</summary>
    public const string ProbeLost = "probe-lost";

    /// <summary>An operator who looks because a server is gone should not wait long for it.</summary>
    private static readonly TimeSpan _reportTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>A server on a busy machine can miss the short timeout.</summary>
    private static readonly TimeSpan _patientReportTimeout = TimeSpan.FromSeconds(2);

    /// <summary>A transfer of the leadership takes much less.</summary>
    private static readonly TimeSpan _electionTimeout = TimeSpan.FromSeconds(1);

    /// <summary>How often a blocking query polls the other servers, which do not notify this one of their changes.</summary>
    private static readonly TimeSpan _refreshInterval = TimeSpan.FromSeconds(1);

    /// <summary>Changes come in bursts. This delay lets one response report a whole burst.</summary>
    private static readonly TimeSpan _debounceDelay = TimeSpan.FromMilliseconds(50);

    public required Strangers Strangers { get; init; }

    public required WideArea WideArea { get; init; }

    /// <summary>This server's <c>max_format_version</c>, if it has one.</summary>
    public FormatVersion? FormatVersionMax { get; init; }

    /// <summary>
    /// The index is a hash of the content, so it does not depend on which server responds. A blocking query waits until the hash changes.
    /// </summary>
    internal async ValueTask<ApiResponse> ReadAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        ReadOptions options = ReadOptions.Parse(request);
        TimeSpan wait = options.MinIndex == 0 ? TimeSpan.Zero : limits.WaitOf(request);
        TimeSpan timeout = _reportTimeout;
        if (request.Query.Has(Patient))
        {
            timeout = _patientReportTimeout;
            await AwaitLeaderAsync(cancellationToken).ConfigureAwait(false);
        }

        bool probes = options.MinIndex == 0 && request.Query.Has(ProbeLost);
        long started = time.GetTimestamp();
        while (true)
        {
            (Task view, Task members, Task note) = (raft.NextViewAsync(), gossip.NextMembersAsync(), notes.NextAsync());
            ClusterOverview overview =
                (await CollectAsync(timeout, probes, cancellationToken).ConfigureAwait(false)).VisibleTo(request.Authorizer);
            ulong index = IndexOf(overview);
            TimeSpan left = wait - time.GetElapsedTime(started);
            if (index != options.MinIndex || left <= TimeSpan.Zero)
            {
                ReadFreshness now = raft.Freshness;
                return GeneratedJson.Respond(request, overview, OverviewJsonContext.Default.ClusterOverview)
                    .WithMeta(new ReadMeta(index, now.KnownLeader, now.LastContact, Consistency: null));
            }

            TimeSpan pause = left < _refreshInterval ? left : _refreshInterval;
            Task? ended = await FirstTask.WaitAsync([view, members, note], pause, time, cancellationToken).ConfigureAwait(false);
            if (ended == view || ended == members)
            {
                await Task.Delay(_debounceDelay, time, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private async Task AwaitLeaderAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(_electionTimeout, time, cancellationToken);
        Task changed = raft.NextViewAsync();
        while (raft.View.Leader.IsNone && !deadline.Token.IsCancellationRequested)
        {
            await changed.WaitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            changed = raft.NextViewAsync();
        }
    }

    private async Task<ClusterOverview> CollectAsync(TimeSpan timeout, bool probes, CancellationToken cancellationToken)
    {
        IReadOnlyList<ServerParts> servers = directory.Members;
        Task<Dictionary<string, string>> probing = MemberProbes.RunAsync(probes ? LostMembers() : [], time, cancellationToken);
        (Dictionary<string, ServerReport> fetched, Dictionary<string, string> errors) =
            await reports.FetchAsync(servers, timeout, cancellationToken).ConfigureAwait(false);
        return OverviewBuilder.Build(new OverviewSources
        {
            Configuration = raft.View.Configuration,
            Gossip = servers,
            Reports = fetched,
            Errors = errors,
            Probes = await probing.ConfigureAwait(false),
            Members = gossip.Lan(),
            Suspects = gossip.Suspects(),
            Autopilot = store.Current.Autopilot ?? new AutopilotRecord(),
            NodeNameOf = id => store.Current.NodeServices(id).Node?.Node,
            Strangers = Strangers.All,
            IsOutsider = id => raft.History.IsOrWasMember(raft.History.Self) && !raft.History.IsOrWasMember(new ServerId(id)),
            Datacenters = WideArea.Review(),
        }) with
        {
            Kubernetes = notes.Last,
            MeshCertificates = VitalsReader.MeshCertificates(store.Current),
            Format = OverviewFormat.Of(store.Current, FormatVersionMax),
        };
    }

    private IEnumerable<Member> LostMembers()
    {
        IReadOnlyDictionary<string, DateTimeOffset> suspects = gossip.Suspects();
        return gossip.Lan().All.Where(member => member.Status == MemberStatus.Failed || suspects.ContainsKey(member.Name));
    }

    /// <summary>An FNV-1a hash, cut to the 53 bits that a JavaScript number holds exactly.</summary>
    private static ulong IndexOf(ClusterOverview overview)
    {
        var settled = new ArrayBufferWriter<byte>();
        GeneratedJson.Write(new GoJsonWriter(settled, pretty: false), overview.Settled(), OverviewJsonContext.Default.ClusterOverview);
        ulong hash = 14695981039346656037;
        foreach (byte value in settled.WrittenSpan)
        {
            hash = unchecked((hash ^ value) * 1099511628211);
        }

        return Math.Max(hash >> 11, 1);
    }
}
