using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Gossip;
using K8sConsul.Outcomes;
using K8sConsul.State;

namespace K8sConsul.Server.Assessments;

/// <summary>The leader's side of reports: it receives them, and serves the findings and the traffic. Consul has none of these.</summary>
/// <param name="members">The LAN pool, without the servers of other clusters.</param>
internal sealed class FindingEndpoints(StateStore state, Func<MemberList> members, TimeProvider time)
{
    private const int Conflict = 409;

    private static readonly TimeSpan _followInterval = TimeSpan.FromSeconds(5);

    private static readonly long _clockMax = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    private readonly RuleFindings _rules = new(state, time);

    // Null while this server does not lead.
    private volatile ReportStore? _store;
    private volatile ServiceSums? _services;

    /// <summary>Whether a call is allowed if no intention applies to it.</summary>
    public bool AllowsByDefault { get; init; }

    /// <summary>A new leader has no store until it has applied its log. That is the same as an empty one.</summary>
    private ReportStore Store => _store ?? new ReportStore(time);

    /// <summary>The leader duty.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var store = new ReportStore(time);
        _store = store;
        try
        {
            while (true)
            {
                store.Follow(members());
                await Task.Delay(_followInterval, time, cancellationToken).ConfigureAwait(false);
                store.Controllers.Tick(_followInterval);
            }
        }
        finally
        {
            _store = null;
            _services = null;
        }
    }

    /// <summary><c>PUT /v1/internal/reports/NODE</c></summary>
    public ValueTask<ApiResponse> ReceiveAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        NodeReport report = OutcomeBodies.Read(request, OutcomeJson.Default.NodeReport);
        if (report.Node != request.Argument || request.IsFromRemoteDatacenter)
        {
            throw ApiRefusedException.BadRequest("an agent reports only about its own node, and to its own datacenter");
        }

        MemberList pool = members();
        Member sender = pool.Find(report.Node)
            ?? throw new ApiRefusedException(Conflict, "the leader does not know this agent as a member");
        if (!string.Equals(sender.Tag(ConsulTags.Identity), report.NodeId, StringComparison.OrdinalIgnoreCase))
        {
            throw new ApiRefusedException(Conflict, "the node name is taken by another agent");
        }

        List<PartReport> parts = ReportAdmission.PartsOf(report, ReportStore.KindOf(sender), state.Current, request.Authorizer);
        var stored = StoredReport.Of(parts, Math.Clamp(report.ClockUnixMs, 0, _clockMax), pool.Count);
        return new(OutcomeBodies.Respond(request, Store.Put(sender.Name, stored, pool.Count), OutcomeJson.Default.ReportReceipt));
    }

    /// <summary><c>PUT /v1/operator/controller-report</c></summary>
    public ValueTask<ApiResponse> ReceiveControllerAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        PartReport report = OutcomeBodies.Read(request, OutcomeJson.Default.PartReport);
        Authorizer sender = request.Authorizer;
        bool mayDegrade = true;
        switch (report.Kind)
        {
            case ControllerKinds.Operator:
                sender.Demand(AclAccess.Write, AclResource.Operator);
                break;
            case ControllerKinds.ServiceSync:
                // A sync that only writes to Kubernetes has a read-only token, as many other programs do.
                mayDegrade = sender.MayAny(AclAccess.Write, AclResource.Service) && sender.MayAny(AclAccess.Write, AclResource.Node);
                if (!mayDegrade && !sender.May(AclAccess.Read, AclResource.Service, "consul"))
                {
                    Store.Controllers.NoteRefusedSync();
                    sender.Demand(AclAccess.Read, AclResource.Service, "consul");
                }

                break;
            default:
                throw ApiRefusedException.BadRequest("a report needs the Kind service-sync or operator");
        }

        Store.Controllers.Put(report, mayDegrade);
        return new(ApiResponse.Empty());
    }

    /// <summary><c>GET /v1/operator/findings</c></summary>
    public async ValueTask<ApiResponse> FindingsAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        IEnumerable<PartFinding> ofRules = await _rules.ReadAsync(request.Authorizer, cancellationToken).ConfigureAwait(false);
        Assessment reported = FindingRules.Assess(Store.Evidence(members()), request.Authorizer);
        IEnumerable<PartFinding> ofCatalog = UncheckedInstances.Find(state.Current, request.Authorizer);
        var denials = new DenialReasons(state.Current, AllowsByDefault, request.Authorizer);
        IEnumerable<PartFinding> ofReports = reported.Findings.Select(denials.AddTo);
        Assessment assessment = reported with { Findings = PartFinding.InOrder([.. ofReports, .. ofRules, .. ofCatalog]) };
        return OutcomeBodies.Respond(request, assessment, OutcomeJson.Default.Assessment);
    }

    /// <summary><c>GET /v1/internal/ui/traffic</c>, for all services or with <c>?service</c> for one.</summary>
    public ValueTask<ApiResponse> TrafficAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        Authorizer reader = request.Authorizer;
        ReportStore store = Store;
        var summary = new TrafficSummary(store.IsSettling, [], [], [], [], []);
        if (request.Query["service"] is not { Length: > 0 } service)
        {
            summary = summary with { Services = [.. Services(store).Where(found => MayRead(found.Name))] };
        }
        else if (MayRead(service))
        {
            summary = TrafficSummaries.Of(service, store.Traffic(), store.Evidence(members()), reader);
        }

        return new(OutcomeBodies.Respond(request, summary, OutcomeJson.Default.TrafficSummary));

        bool MayRead(string name) => reader.May(AclAccess.Read, AclResource.Service, name);
    }

    /// <summary>The sums take every row of the datacenter, so all readers share them for half of the agents' interval.</summary>
    private ServiceTraffic[] Services(ReportStore store)
    {
        if (_services is { } known && time.GetElapsedTime(known.Time) < ReportSchedule.IntervalFor(members().Count) / 2)
        {
            return known.Services;
        }

        ServiceTraffic[] services = TrafficSummaries.Services(store.Traffic().SelectMany(static node => node.Rows()));
        _services = new ServiceSums(time.GetTimestamp(), services);
        return services;
    }

    private sealed record ServiceSums(long Time, ServiceTraffic[] Services);
}
