using K8sConsul.Api;
using K8sConsul.Api.Filtering;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Reading;
using K8sConsul.Server.Timelines;
using K8sConsul.State;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Summaries;

/// <summary>
/// Summaries of the whole catalog for the web UI. <c>/v1/internal/ui/services</c> returns one row for each service.
/// <c>/v1/internal/ui/catalog-overview</c> returns how many nodes, instances and checks are healthy, and which instances are flapping.
/// </summary>
/// <param name="starting">See <see cref="StartingServices.Read"/>.</param>
/// <param name="flapping">See <see cref="HealthTimeline.Flapping"/>.</param>
public sealed class SummaryEndpoints(StateReader reader, Func<IReadOnlySet<string>> starting, Func<IReadOnlyList<FlappingInstance>> flapping)
{
    /// <summary>
    /// The query parameter that limits the number of services, and puts the unhealthy ones first. The web UI shows these while the full
    /// list is loading.
    /// </summary>
    private const string First = "first";

    internal ValueTask<ApiResponse> ServicesAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        Predicate<HealthRecord>? keep = FilterSchemas.Bind(FilterSchemas.Health, request);
        int? first = FirstOf(request);

        // Only the index is needed to decide whether to wait, so the summaries are built with the response.
        return reader.ReadSharedAsync(
            request,
            static (state, watches) =>
                (Math.Max(state.Whole.HealthIndex(watches), state.Whole.ConfigEntries(string.Empty, watches).Index), state),
            isAbsent: null,
            state =>
            {
                IReadOnlyList<ServiceSummary> services = Summarize(state, keep, first);
                return ApiResponse.Json(request, json => RecordJson.WriteList(json, services, Write));
            },
            tellConsistency: false,
            cancellationToken);
    }

    /// <summary>The state's totals count every instance. A filter, or a token that may not read all, needs a visit to each.</summary>
    internal static IReadOnlyList<ServiceSummary> Summarize(StateView state, Predicate<HealthRecord>? keep, int? first)
    {
        StateSnapshot whole = state.Whole;
        if (keep is null && state.SeesWholeCatalog)
        {
            IEnumerable<string> names = whole.ServiceNames.Select(static service => service.Value);
            return ServiceSummary.OfAllInstances(first is { } limit ? UnhealthyFirst(whole).Take(limit) : names, whole);
        }

        IReadOnlyList<HealthRecord> instances = state.AllHealth(watches: null).Instances;
        IReadOnlyList<ServiceSummary> services = ServiceSummary.Of(keep is null ? instances : instances.Where(one => keep(one)), whole);
        return first is { } count ? [.. services.OrderBy(static service => service.HealthRank).Take(count)] : services;
    }

    /// <summary>The names of all services: those with critical checks, then those with warnings, then the others.</summary>
    internal static IEnumerable<string> UnhealthyFirst(StateSnapshot state) => state.ServicesWithChecks(CheckStatus.Critical)
        .Concat(state.ServicesWithChecks(CheckStatus.Warning))
        .Concat(state.ServiceNames.Select(static service => service.Value))
        .Distinct(StringComparer.Ordinal);

    /// <summary>The value of <see cref="First"/>; null if the request has none.</summary>
    internal static int? FirstOf(ApiRequest request) => request.Query[First] is { Length: > 0 } text ? CountOf(text) : null;

    internal ValueTask<ApiResponse> OverviewAsync(ApiRequest request, CancellationToken cancellationToken) => reader.ReadSharedAsync(
        request,
        (view, watches) =>
        {
            StateSnapshot state = view.Whole;
            IReadOnlySet<string> young = starting();
            HealthTotals[] services =
                [.. HealthTotals.OfServices(state).Select(one => one with { IsStarting = young.Contains(one.Name!) })];
            var totals = (
                Nodes: HealthTotals.OfNodes(state),
                Services: Redact(services, view.SeesService),
                Checks: Redact(HealthTotals.OfChecks(state), _ => view.SeesWholeCatalog),
                Flapping: Redact(flapping(), view));
            return (state.HealthIndex(watches), totals);
        },
        isAbsent: null,
        found => ApiResponse.Json(request, json =>
        {
            json.BeginObject();
            json.Name("Nodes"u8);
            RecordJson.WriteList<HealthTotals>(json, [found.Nodes], Write);
            json.Name("Services"u8);
            RecordJson.WriteList(json, found.Services, Write);
            json.Name("Checks"u8);
            RecordJson.WriteList(json, found.Checks, Write);

            // Consul does not have this member, so it appears only when needed.
            if (found.Flapping.Count > 0)
            {
                json.Name("Flapping"u8);
                RecordJson.WriteList(json, found.Flapping, Write);
            }

            json.EndObject();
        }),
        tellConsistency: false,
        cancellationToken);

    /// <summary>
    /// Keeps the counts of what the token may not read, but neither its name nor its place among the names. The name of a check often
    /// contains that of its service.
    /// </summary>
    private static IReadOnlyList<HealthTotals> Redact(IReadOnlyList<HealthTotals> all, Func<string, bool> isVisible) =>
    [
        .. all.Where(totals => isVisible(totals.Name!)),
        .. all.Where(totals => !isVisible(totals.Name!)).Select(static totals => totals with { Name = string.Empty }),
    ];

    private static IReadOnlyList<FlappingInstance> Redact(IReadOnlyList<FlappingInstance> all, StateView view)
    {
        FlappingInstance[] visible = [.. all.Where(one => view.SeesNode(one.Node) && view.SeesService(one.Service))];
        var hidden = new FlappingInstance(string.Empty, string.Empty, string.Empty);
        return [.. visible, .. Enumerable.Repeat(hidden, all.Count - visible.Length)];
    }

    private static void Write(GoJsonWriter json, FlappingInstance instance) =>
        GeneratedJson.Write(json, instance, TimelineJsonContext.Default.FlappingInstance);

    private static void Write(GoJsonWriter json, HealthTotals totals)
    {
        json.BeginObject();
        if (totals.Name is { } name)
        {
            json.Name("Name"u8);
            json.String(name);
        }

        json.Name("Total"u8);
        json.Number(totals.Total);
        json.Name("Passing"u8);
        json.Number(totals.Passing);
        json.Name("Warning"u8);
        json.Number(totals.Warning);
        json.Name("Critical"u8);
        json.Number(totals.Critical);
        WriteIfTrue(json, "Maintenance"u8, totals.IsInMaintenance);
        WriteIfTrue(json, "Starting"u8, totals.IsStarting);
        json.EndObject();
    }

    private static int CountOf(string text) =>
        QueryNumber.TryParse(text, out ulong count, out string? error) ? (int)Math.Min(count, int.MaxValue) : throw ApiRefusedException.BadRequest(error);

    private static void Write(GoJsonWriter json, ServiceSummary service)
    {
        json.BeginObject();
        WriteFields(json, service, gatewayAddresses: []);
        json.EndObject();
    }

    /// <param name="gatewayAddresses">Where an ingress gateway offers the service.</param>
    internal static void WriteFields(GoJsonWriter json, ServiceSummary service, IReadOnlyList<string> gatewayAddresses)
    {
        if (service.Kind.Length > 0)
        {
            json.Name("Kind"u8);
            json.String(service.Kind);
        }

        json.Name("Name"u8);
        json.String(service.Name);
        json.Name("Tags"u8);
        RecordJson.WriteTags(json, service.Tags(), nullable: true);
        json.Name("Nodes"u8);
        RecordJson.WriteTexts(json, service.Nodes);
        json.Name("InstanceCount"u8);
        json.Number(service.Nodes.Count);
        if (service.ProxyFor() is { Count: > 0 } proxyFor)
        {
            json.Name("ProxyFor"u8);
            RecordJson.WriteTexts(json, proxyFor);
        }

        json.Name("ChecksPassing"u8);
        json.Number(service.Passing);
        json.Name("ChecksWarning"u8);
        json.Number(service.Warning);
        json.Name("ChecksCritical"u8);
        json.Number(service.Critical);
        json.Name("ExternalSources"u8);
        RecordJson.WriteTags(json, service.ExternalSources(), nullable: true);
        json.Name("GatewayConfig"u8);
        json.BeginObject();
        if (service.LinkedServiceCount > 0)
        {
            json.Name("AssociatedServiceCount"u8);
            json.Number(service.LinkedServiceCount);
        }

        if (gatewayAddresses.Count > 0)
        {
            json.Name("Addresses"u8);
            RecordJson.WriteTexts(json, gatewayAddresses);
        }

        json.EndObject();
        WriteIfTrue(json, "TransparentProxy"u8, service.HasTransparentProxy);
        WriteIfTrue(json, "ConnectNative"u8, service.IsConnectNative);
        WriteIfTrue(json, "ConnectedWithProxy"u8, service.HasProxy);
        WriteIfTrue(json, "ConnectedWithGateway"u8, service.HasGateway);
    }

    /// <summary>Omits false values, which keeps the response short for a catalog without a mesh.</summary>
    internal static void WriteIfTrue(GoJsonWriter json, ReadOnlySpan<byte> name, bool value)
    {
        if (value)
        {
            json.Name(name);
            json.Bool(value);
        }
    }
}
