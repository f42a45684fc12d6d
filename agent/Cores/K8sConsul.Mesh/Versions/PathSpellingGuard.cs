using System.Buffers;
using K8sConsul.Mesh.ApiEntries;

namespace K8sConsul.Mesh;

/// <summary>Keeps a gateway of 2.1 from passing another spelling of a restricted path, such as <c>//admin</c>, to a wider rule.</summary>
/// <remarks>
/// That release does not try the <see cref="PathReadings"/> of a request. So each host name with a restricted rule gets one more rule,
/// which responds with an error to every path that has another reading. One expression for each restricted path would be more exact,
/// but takes milliseconds to compile.
/// </remarks>
public static class PathSpellingGuard
{
    private const string Reason = "the path may be another spelling of a restricted one, which needs a newer gateway";

    /// <summary>What an application may take for the end of a segment.</summary>
    private const string HiddenSeparators = ".*(?://|;|%(?:2[Ff]|3[Bb]|5[Cc])).*";

    private const string HiddenSeparatorsOrEscapes = ".*(?://|[;%]).*";

    /// <summary>Normalization decodes the escapes of these, except for the slash.</summary>
    private static readonly SearchValues<char> _plainCharacters =
        SearchValues.Create("-./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz~");

    public static GatewayModel AddTo(GatewayModel model) => ChangeRules(model, static rules =>
        PatternFor(rules) is { } pattern ? [new GatewayRule { Match = new() { PathRegex = pattern }, Error = Reason }, .. rules] : rules);

    public static GatewayModel RemoveFrom(GatewayModel model) =>
        ChangeRules(model, static rules => rules is [var first, ..] && IsGuard(first) ? [.. rules.Skip(1)] : rules);

    /// <summary>The new rule has no services, and so responds with an error.</summary>
    /// <param name="entry">Valid, because unknown fields would be lost. Only an <c>http-route</c> is changed.</param>
    public static ConfigEntry AddTo(ConfigEntry entry)
    {
        if (entry is not OpaqueEntry opaque
            || opaque.ReadSpec() is not HttpRouteSpec route
            || PatternFor(RouteEntry.Read(opaque).Rules) is not { } pattern)
        {
            return entry;
        }

        var match = new RouteMatch
        {
            Path = new() { Match = ValueMatch.Regex, Value = pattern },

            // Every request has this header. The condition puts the rule before the expressions of older routes.
            Headers = [new() { Match = ValueMatch.Present, Name = "Host" }],
        };
        return opaque.WithFields(MeshTree.Encode(route with { Rules = [.. route.Rules, new HttpRouteRule { Matches = [match] }] }));
    }

    /// <summary>Every rule that a user has written names its route.</summary>
    private static bool IsGuard(GatewayRule rule) =>
        rule is { Route.Length: 0, Error.Length: > 0, Match.PathRegex: HiddenSeparators or HiddenSeparatorsOrEscapes };

    /// <returns>Null if release 2.1 can enforce all the rules.</returns>
    private static string? PatternFor(IEnumerable<GatewayRule> rules)
    {
        GatewayRule[] restricted = [.. rules.Where(static rule => FieldFilter.LosesRestriction(rule, FormatVersion.Release21))];
        if (restricted.Length == 0)
        {
            return null;
        }

        return Array.TrueForAll(restricted, static rule => HasPlainPath(rule.Match)) ? HiddenSeparators : HiddenSeparatorsOrEscapes;
    }

    /// <summary>Whether no escape but that of a separator can hide the path.</summary>
    private static bool HasPlainPath(HttpMatch match) =>
        match.PathRegex.Length == 0
        && !match.PathExact.AsSpan().ContainsAnyExcept(_plainCharacters)
        && !match.PathPrefix.AsSpan().ContainsAnyExcept(_plainCharacters)
        && match.Header.All(static header => header.Name != ":path");

    private static GatewayModel ChangeRules(GatewayModel model, Func<IReadOnlyList<GatewayRule>, IReadOnlyList<GatewayRule>> change)
    {
        return model with { Listeners = [.. model.Listeners.Select(ChangeListener)] };

        GatewayListener ChangeListener(GatewayListener listener) => listener.Protocol == GatewayListener.Http
            ? listener with { Hosts = [.. listener.Hosts.Select(host => host with { Rules = change(host.Rules) })] }
            : listener;
    }
}
