using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Serving;

namespace K8sConsul.Proxy.Gateways.Api;

/// <summary>Lists where a rule and the discovery chains of its backends may send a request, in place of drawing one destination.</summary>
internal static class DestinationPreview
{
    public static List<ExplainedDestination> Of(Exchange exchange, ApiRule rule)
    {
        List<ExplainedDestination> all = [];
        foreach (ApiTarget target in rule.Targets)
        {
            double percent = 100.0 * target.Weight / rule.TotalWeight;
            if (target.Error is { } error)
            {
                all.Add(new ExplainedDestination { Weight = percent, Problem = error });
                continue;
            }

            using var rewritten = RewrittenRequest.Of(exchange, rule, target);
            foreach (Route route in target.Upstreams.Select(upstream => upstream.Match(new RequestView(rewritten.Head))))
            {
                double total = route.Splits.Sum(static split => split.Weight);
                foreach (Split split in route.Splits)
                {
                    using RewrittenRequest routed = rewritten.Through(exchange, route, split);
                    all.Add(Describe(routed.Head, split, percent * split.Weight / total));
                }
            }
        }

        return all;
    }

    private static ExplainedDestination Describe(MessageHead request, Split split, double percent) => new()
    {
        Weight = percent,
        Targets = [.. split.Clusters.Select(static cluster => cluster.Destination)],
        Host = request.Headers.Text("host") ?? string.Empty,
        Path = new RequestView(request).Path.ToString(),
        Problem = split.Clusters.Length == 0 ? split.NoClusters.Text : string.Empty,
    };
}
