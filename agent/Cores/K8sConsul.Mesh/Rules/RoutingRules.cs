using System.Globalization;
using System.Text;
using static K8sConsul.Go.GoText;
using static K8sConsul.Mesh.Rules.CommonRules;

namespace K8sConsul.Mesh.Rules;

/// <summary>service-router and service-splitter.</summary>
internal static class RoutingRules
{
    public static ServiceRouterEntry Normalize(ServiceRouterEntry entry) => entry with
    {
        Routes =
        [
            .. entry.Routes.Select(static route =>
                route.Match is null ? route : route with { Match = new() { Http = HttpRules.Normalize(route.Match.Http) } }),
        ],
    };

    public static ServiceSplitterEntry Normalize(ServiceSplitterEntry entry) =>
        entry with { Splits = [.. entry.Splits.Select(static split => split with { Weight = ServiceSplit.Round(split.Weight) })] };

    public static string? Validate(ServiceRouterEntry entry) =>
        HttpRules.RegexCount(entry.Routes.Select(static route => route.Match?.Http))
        ?? Each(entry.Routes, static (route, i) => Within($"Route[{i}] ", Route(route.Match?.Http ?? new(), route.Destination ?? new())));

    public static string? Validate(ServiceSplitterEntry entry)
    {
        double sum = entry.Splits.Sum(static split => split.Weight);
        return When(entry.Splits.Count == 0, "no splits configured")
            ?? Unique(
                entry.Splits.Select(split =>
                    (Service: split.Service.Or(entry.Name), Subset: split.ServiceSubset, Headers: HeadersOf(split))),
                static key => $"split destination occurs more than once: service={Quote(key.Service)}, subset={Quote(key.Subset)}")
            ?? Each(entry.Splits, static (split, i) => Within(
                $"Splits[{i}] ",
                When(split.Weight is not (>= 0 and <= 100), "Weight must be between 0 and 100")
                ?? HttpRules.Modifiers(split.RequestHeaders, split.ResponseHeaders)))
            ?? When(
                Math.Abs(sum - 100) > 0.005,
                string.Create(CultureInfo.InvariantCulture, $"the sum of all split weights must be 100, not {sum:F6}"));
    }

    /// <summary>A text that is equal for splits with the same changes of headers. Record equality would compare references.</summary>
    private static string HeadersOf(ServiceSplit split)
    {
        HeaderModifiers[] modifiers = [split.RequestHeaders ?? new(), split.ResponseHeaders ?? new()];
        return Encoding.UTF8.GetString(MeshJson.Serialize(modifiers));
    }

    private static string? Route(HttpMatch match, ServiceRouteDestination destination) =>
        HttpRules.Match(match)
        ?? When(
            destination.PrefixRewrite.Length > 0 && CountSet(match.PathExact, match.PathPrefix) == 0,
            "cannot make use of PrefixRewrite without configuring either PathExact or PathPrefix")
        ?? When(
            destination.PrefixRewrite.Length > 0 && !RequestTarget.IsOriginForm(destination.PrefixRewrite),
            "PrefixRewrite must start with '/' and be percent-encoded")
        ?? HttpRules.Timeout("AttemptTimeout", destination.AttemptTimeout)
        ?? HttpRules.Timeout("ResponseHeaderTimeout", destination.ResponseHeaderTimeout)
        ?? HttpRules.Retries(destination.NumRetries, destination.RetryOn, destination.RetryOnStatusCodes)
        ?? HttpRules.Modifiers(destination.RequestHeaders, destination.ResponseHeaders);
}
