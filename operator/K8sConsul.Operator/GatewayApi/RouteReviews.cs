using System.Collections.Concurrent;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.GatewayApi.Core;
using K8sConsul.Timing;

namespace K8sConsul.Operator.GatewayApi;

/// <summary>Keeps the <see cref="RouteWarnings"/> of each Gateway. They are found beside the plans, so they delay no model.</summary>
internal sealed class RouteReviews
{
    /// <summary>One review at a time, because each holds the memory of its regular expressions.</summary>
    private readonly LongWork _work = new();
    private readonly ConcurrentDictionary<ObjectKey, (object[] Inputs, ILookup<string, string> Warnings)> _known = new();

    /// <summary>Forgets all other Gateways.</summary>
    /// <returns>The value for <see cref="GatewayApiPlan.Reviews"/>.</returns>
    public Dictionary<ObjectKey, ILookup<string, string>> Keep(IEnumerable<ObjectKey> gateways)
    {
        foreach (ObjectKey gone in _known.Keys.Except(gateways))
        {
            _known.TryRemove(gone, out _);
        }

        return _known.ToDictionary(one => one.Key, one => one.Value.Warnings);
    }

    /// <returns>Whether a status may have to change.</returns>
    public async Task<bool> ReviewAsync(GatewayPlan plan, CancellationToken cancellationToken)
    {
        var key = ObjectKey.Of(plan.Gateway);
        object[] inputs = RouteWarnings.InputsOf(plan);
        bool isKnown = _known.TryGetValue(key, out (object[] Inputs, ILookup<string, string> Warnings) before);
        if (isKnown && before.Inputs.SequenceEqual(inputs, EqualityComparer<object>.Default))
        {
            return false;
        }

        ILookup<string, string> warnings = await _work.QueueAsync(() => RouteWarnings.Of(plan), cancellationToken);
        _known[key] = (inputs, warnings);
        return !isKnown || before.Warnings.Count + warnings.Count > 0;
    }
}
