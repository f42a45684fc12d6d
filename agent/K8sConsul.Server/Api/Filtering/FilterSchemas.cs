using K8sConsul.Api.Json;
using K8sConsul.Filter;
using K8sConsul.State;
using K8sConsul.State.Records;

namespace K8sConsul.Api.Filtering;

/// <summary>A service instance with its node: one row of the catalog's flat listing, as a filter sees it.</summary>
public readonly record struct CatalogRow(NodeRecord Node, ServiceRecord Service);

/// <summary>What <c>?filter</c> may select on each kind of row.</summary>
public static class FilterSchemas
{
    /// <summary>What the predicates of the shortest terms take.</summary>
    private const int BytesPerFilterChar = 24;

    public static readonly FilterSchema<NodeRecord> Node = new FilterSchema<NodeRecord>().WithNodeRecord(n => n, name => name);

    public static readonly FilterSchema<CheckRecord> Check = new FilterSchema<CheckRecord>().WithCheckRecord(c => c, name => name);

    /// <summary>A service of an agent or of a node.</summary>
    public static readonly FilterSchema<ServiceRecord> Service = new FilterSchema<ServiceRecord>().WithServiceRecord(s => s, name => name);

    public static readonly FilterSchema<CatalogRow> Catalog = new FilterSchema<CatalogRow>()
        .WithNodeRecord(r => r.Node, name => name == "Meta" ? "NodeMeta" : name)
        .WithServiceRecord(r => r.Service, name => name == "Service" ? "ServiceName" : "Service" + name);

    public static readonly FilterSchema<HealthRecord> Health = new FilterSchema<HealthRecord>()
        .Object("Node", h => h.Node, Node)
        .Object("Service", h => h.Service, Service)
        .Objects("Checks", h => h.Checks, Check);

    /// <summary>The predicate of the request's <c>?filter</c>; null when there is none.</summary>
    /// <exception cref="ApiRefusedException">500 with go-bexpr's error text, as in Consul 1.8.7, or as in <see cref="Admit"/>.</exception>
    public static Predicate<T>? Bind<T>(FilterSchema<T> schema, ApiRequest request)
    {
        string text = request.Query["filter"];
        if (text.Length == 0)
        {
            return null;
        }

        if (!FilterExpression.TryParse(text, out FilterExpression? expression, out string? error))
        {
            throw Invalid(error);
        }

        Admit(expression, text, request);
        return expression.TryBind(schema, out Predicate<T>? keep, out error) ? keep : throw Invalid(error);
    }

    /// <summary>Admits the work and the memory of a filter. Call it before the filter is bound, which retains its patterns.</summary>
    /// <exception cref="ApiRefusedException">400: its patterns have too many states. 429 or 503: there is no memory for it.</exception>
    public static void Admit(FilterExpression expression, string text, ApiRequest request)
    {
        if (expression.FindCostError() is { } error)
        {
            throw ApiRefusedException.BadRequest("The filter is too large: " + error);
        }

        request.Memory?.AdmitFilter(request.Path, text, ((long)text.Length * BytesPerFilterChar) + expression.PatternSizeBytes);
    }

    private static ApiRefusedException Invalid(string error) => new(500, FilterExpression.ErrorPrefix + error, withReadMeta: true);
}
