using K8sConsul.Acl;
using K8sConsul.Agent.Checks;
using K8sConsul.Api;
using K8sConsul.Outcomes;
using K8sConsul.Server.Assessments;

namespace K8sConsul.Agent.Reporting;

/// <summary><c>PUT /v1/agent/connect/report</c>, with which a proxy reports about its own work. Consul has no such endpoint.</summary>
internal sealed class ProxyReportEndpoint(ProxyReports reports, ProxyReadiness readiness)
{
    public const string Path = "/v1/agent/connect/report";

    private const int TooManyRequests = 429;

    public ApiRoute Route()
    {
        var writesService = Permission.CheckedByHandler(AclAccess.Write, AclResource.Service);
        return new ApiRoute(Path, new ApiOperation("PUT", ApiScope.Agent, writesService, ReceiveAsync))
        {
            BodyBytesMax = ReportLimits.PartBytesMax,
        };
    }

    private ValueTask<ApiResponse> ReceiveAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        PartReport sent = OutcomeBodies.Read(request, OutcomeJson.Default.PartReport);
        PartReport report = ReportRules.Clean(sent with { SilentSeconds = 0, Unreported = false });
        if (!ReportRules.IsProxy(report.Kind) || report.Service.Length == 0 || report.Instance.Length == 0)
        {
            throw ApiRefusedException.BadRequest("a report needs the Kind of a proxy, a Service and an Instance");
        }

        request.Authorizer.Demand(AclAccess.Write, AclResource.Service, report.Service);
        if (reports.Registration(report.ProxyId) is { } proxy && (proxy.Kind, proxy.Service) != (report.Kind, report.Service))
        {
            throw ApiRefusedException.BadRequest("the proxy with this ID has another kind, or serves another service");
        }

        readiness.Take(report);
        if (!reports.TryPut(report, request.Body.Length))
        {
            throw new ApiRefusedException(TooManyRequests, "the agent has no room for more reports of proxies");
        }

        return new(ApiResponse.Empty());
    }
}
