using K8sConsul.Acl;
using K8sConsul.Agent.Local;
using K8sConsul.Api;
using K8sConsul.Api.Filtering;
using K8sConsul.Api.Json;
using K8sConsul.Api.Memory;
using K8sConsul.Clustering.Sync;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Filter;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Api;

/// <summary>The agent's own services and checks: <c>/v1/agent/service…</c>, <c>/v1/agent/check…</c>, <c>/v1/agent/health…</c>.</summary>
internal sealed class LocalServiceEndpoints(LocalRegistry registry, AntiEntropy sync, DataGauge data, string nodeName)
{
    public IEnumerable<ApiRoute> Routes()
    {
        yield return Route("/v1/agent/services", "GET", Permission.Filtered(AclResource.Service), Services);
        yield return Route("/v1/agent/checks", "GET", Permission.Filtered(AclResource.Service, AclResource.Node), Checks);
        yield return Route("/v1/agent/health/service/id/", "GET", Permission.CheckedByHandler(AclAccess.Read, AclResource.Service), HealthById, HasService);
        yield return Route("/v1/agent/health/service/name/", "GET", Permission.To(AclAccess.Read, AclResource.Service, static r => r.Argument), HealthByName);
        foreach (ApiRoute route in new LocalWriteEndpoints(registry, sync, data, nodeName).Routes())
        {
            yield return route;
        }
    }

    internal static ApiRoute Route(
        string path, string method, Permission permission, Func<ApiRequest, ApiResponse> handler, Func<string, bool>? hasName = null) =>
        new(path, new ApiOperation(method, ApiScope.Agent, permission, (request, _) => ValueTask.FromResult(handler(request))))
        {
            HasName = hasName,
        };

    private bool HasService(string id) => registry.State.Current.Services.ContainsKey(id);

    private ApiResponse Services(ApiRequest request)
    {
        Predicate<ServiceRecord>? keep = FilterSchemas.Bind(FilterSchemas.Service, request);
        Authorizer authorizer = request.Authorizer;
        List<ServiceRecord> shown =
        [
            .. registry.State.Current.Services.Values.Select(static service => service.Record)
                .Where(service => authorizer.May(AclAccess.Read, AclResource.Service, service.Service) && (keep is null || keep(service))),
        ];
        return ApiResponse.Json(request, json =>
        {
            json.BeginObject();
            json.Items(shown, (json, service) =>
            {
                json.Name(service.Id);
                LocalJson.WriteService(json, service, request.Source.Datacenter);
            });
            json.EndObject();
        });
    }

    private ApiResponse Checks(ApiRequest request)
    {
        Authorizer authorizer = request.Authorizer;
        LocalSnapshot snapshot = registry.State.Current;
        Predicate<CheckRecord>? keep = BindChecks(request, snapshot);
        List<CheckRecord> shown =
        [
            .. snapshot.Checks.Values.Select(static check => check.Record)
                .Where(check => MayRead(authorizer, check) && (keep is null || keep(check))),
        ];
        return ApiResponse.Json(request, json =>
        {
            json.BeginObject();
            json.Items(shown, static (json, check) =>
            {
                json.Name(check.CheckId);
                RecordJson.WriteCheck(json, check);
            });
            json.EndObject();
        });
    }

    /// <summary>Here 1.8.7 reports a bad selector without the usual prefix, and only when there is a check to look at.</summary>
    private static Predicate<CheckRecord>? BindChecks(ApiRequest request, LocalSnapshot snapshot)
    {
        string text = request.Query["filter"];
        if (text.Length == 0)
        {
            return null;
        }

        if (!FilterExpression.TryParse(text, out FilterExpression? expression, out string? error))
        {
            throw ApiRefusedException.Failed(FilterExpression.ErrorPrefix + error);
        }

        if (FilterSchemas.TryBind(expression, FilterSchemas.Check, request, out Predicate<CheckRecord>? keep, out error))
        {
            return keep;
        }

        return snapshot.Checks.Count == 0 ? null : throw ApiRefusedException.Failed(error);
    }

    private ApiResponse HealthById(ApiRequest request)
    {
        string id = request.Argument;
        if (id.Length == 0)
        {
            return ApiResponse.Text(500, "Bad request: Missing serviceID");
        }

        ServiceHealth? health = AggregatedHealth.OfServiceId(registry.State.Current, id);
        if (health is null)
        {
            // Whoever asked for text gets it as JSON here, and only here.
            string reason = $"ServiceId {id} not found";
            return WantsText(request)
                ? ApiResponse.Json(request, json => json.String(reason), status: 404).WithHeader("X-Consul-Reason", reason)
                : WithReason(request, 404, reason, json =>
            {
                json.BeginObject();
                json.Name("AggregatedStatus"u8);
                json.String("critical");
                json.Name("Service"u8);
                json.Null();
                json.Name("Checks"u8);
                json.Null();
                json.EndObject();
            });
        }

        request.Authorizer.Demand(AclAccess.Read, AclResource.Service, health.Service.Record.Service);
        return WithReason(request, health.Status.HttpStatus(), health.Status.Text(), json => WriteHealth(json, request, health));
    }

    private ApiResponse HealthByName(ApiRequest request)
    {
        string name = request.Argument;
        if (name.Length == 0)
        {
            return ApiResponse.Text(500, "Bad request: Missing service Name");
        }

        (IReadOnlyList<ServiceHealth> instances, AggregatedStatus worst) = AggregatedHealth.OfServiceName(registry.State.Current, name);
        (int status, string reason) = instances.Count == 0
            ? (404, $"ServiceName {name} Not Found")
            : (worst.HttpStatus(), worst.Text());
        return WithReason(request, status, reason, json =>
            RecordJson.WriteList(json, instances, (json, instance) => WriteHealth(json, request, instance)));
    }

    /// <summary>A check of no service is one of the node.</summary>
    private bool MayRead(Authorizer authorizer, CheckRecord check) => check.ServiceName.Length > 0
        ? authorizer.May(AclAccess.Read, AclResource.Service, check.ServiceName)
        : authorizer.May(AclAccess.Read, AclResource.Node, nodeName);

    private void WriteHealth(GoJsonWriter json, ApiRequest request, ServiceHealth health)
    {
        json.BeginObject();
        json.Name("AggregatedStatus"u8);
        json.String(health.Status.Text());
        json.Name("Service"u8);
        LocalJson.WriteService(json, health.Service.Record, request.Source.Datacenter);
        json.Name("Checks"u8);
        RecordJson.WriteList(json, health.Checks, static (json, check) => LocalJson.WriteHealthCheck(json, check.Record));
        json.EndObject();
    }

    /// <summary>The header counts before the parameter.</summary>
    private static bool WantsText(ApiRequest request) =>
        request.Headers.GetValueOrDefault("accept", string.Empty).StartsWith("text/plain", StringComparison.Ordinal)
        || string.Equals(request.Query["format"], "text", StringComparison.Ordinal);

    private static ApiResponse WithReason(ApiRequest request, int status, string reason, Action<GoJsonWriter> write)
    {
        ApiResponse answer = WantsText(request)
            ? ApiResponse.Bytes(status, "text/plain", System.Text.Encoding.UTF8.GetBytes(reason))
            : ApiResponse.Json(request, write, status);
        return answer.WithHeader("X-Consul-Reason", reason);
    }
}
