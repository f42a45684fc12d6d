using K8sConsul.Api.Json;
using K8sConsul.Go;
using K8sConsul.State;
using K8sConsul.State.Records;

namespace K8sConsul.Api.Filtering;

/// <summary>Selects and renders the instances of a health read. Servers and the views of client agents share it.</summary>
public sealed class InstanceFilter
{
    private readonly string[] _tags;
    private readonly Predicate<HealthRecord>? _expression;
    private readonly IReadOnlyList<(string, string)> _nodeMeta;
    private readonly bool _passingOnly;

    /// <exception cref="ApiRefusedException"><c>?filter</c> or <c>?passing</c> is invalid.</exception>
    public InstanceFilter(ApiRequest request, string[] tags)
    {
        _tags = Tags.Distinct(tags);
        _expression = FilterSchemas.Bind(FilterSchemas.Health, request);
        _nodeMeta = NodeMetaFilter.Parse(request);
        _passingOnly = PassingOnly(request);
    }

    public static ApiResponse Render(ApiRequest request, IReadOnlyList<HealthRecord> instances) =>
        ApiResponse.Json(request, json => RecordJson.WriteList(json, instances, RecordJson.WriteHealth));

    public IReadOnlyList<HealthRecord> Apply(IReadOnlyList<HealthRecord> instances) =>
        _expression is null && _nodeMeta.Count == 0 && _tags.Length == 0 && !_passingOnly ? instances : [.. instances.Where(Matches)];

    public bool Matches(HealthRecord instance) =>
        Tags.All(instance.Service, _tags)
        && NodeMetaFilter.Matches(instance.Node, _nodeMeta)
        && (_expression is null || _expression(instance))
        && (!_passingOnly || instance.Checks.All(static check => check.Status == CheckStatus.Passing));

    /// <summary><c>?passing</c> alone means true; with a value it is one of Go's booleans.</summary>
    private static bool PassingOnly(ApiRequest request)
    {
        if (!request.Query.Has("passing"))
        {
            return false;
        }

        string text = request.Query["passing"];
        return text.Length == 0
            || (GoNumber.TryParseBool(text, out bool isPassing) ? isPassing : throw ApiRefusedException.BadRequest("Invalid value for ?passing"));
    }
}
