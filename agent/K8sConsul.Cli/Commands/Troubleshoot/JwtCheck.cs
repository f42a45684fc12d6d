using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;

namespace K8sConsul.Cli.Commands.Troubleshoot;

/// <summary>Checks that an API gateway passes on the JWT that the intentions of the destination require of it.</summary>
internal sealed class JwtCheck(MeshReader reader, string gateway, string destination)
{
    private const string Subject = "token";

    private readonly Dictionary<string, IReadOnlyList<JwtLocation>> _locations = new(StringComparer.Ordinal);

    /// <param name="rules">Those that lead to the destination. Null if they are in Kubernetes, and so unknown.</param>
    /// <returns>Null if the destination requires no token, or if the gateway removes none that it requires.</returns>
    public Finding? Run(GatewayRule[]? rules)
    {
        SourceRules intention = reader.Intentions(gateway, destination).For(gateway);
        if (intention.JwtProviders.Count == 0)
        {
            return null;
        }

        try
        {
            return rules is null ? OfUnknownRules(intention) : OfRules(rules, intention);
        }
        catch (ConsulException failure) when (failure.Code == RefusalCode.PermissionDenied)
        {
            string text = $"the token may not read whether {gateway} passes the JWT on";
            return new(Severity.Warning, Subject, text, "Run the command with a token that has mesh:read.");
        }
    }

    private static bool IsSamePlace(JwtLocation one, JwtLocation other) => one.Header is { } header
        ? header.Name.Equals(other.Header?.Name, StringComparison.OrdinalIgnoreCase)
        : one.QueryParam is not null && one.QueryParam == other.QueryParam;

    private static string ForwardAdvice(string provider) =>
        $"Give the jwt-provider {provider} a Header in its Locations with Forward = true, or require the JWT in only one place.";

    private Finding? OfUnknownRules(SourceRules intention)
    {
        if (intention.JwtProviders.FirstOrDefault(name => IsLost(name, [.. RemovedBy(name)])) is not { } provider)
        {
            return null;
        }

        string text = $"{destination} requires a JWT of {provider}, which {gateway} removes if its route verifies it too";
        return new(Severity.Warning, Subject, text, ForwardAdvice(provider));
    }

    private Finding? OfRules(GatewayRule[] rules, SourceRules intention)
    {
        (GatewayRule Rule, string[] Lost)[] losses = [.. rules.Select(rule => (rule, LostAt(rule, intention)))];
        if (Array.Find(losses, static one => one.Lost.Length > 0) is not ({ } first, [var provider, ..]))
        {
            return null;
        }

        Intention decider = intention.Connection.Intention!;
        bool alwaysNeedsToken = decider.Jwt is { Providers.Count: > 0 };
        bool failsAll = alwaysNeedsToken && Array.TrueForAll(losses, one => one.Lost.Length == intention.JwtProviders.Count);
        string? verified = JwtReferences.Of([first.Jwt]).FirstOrDefault(name => IsLost(provider, [.. RemovedBy(name)]));
        return new(
            failsAll ? Severity.Failure : Severity.Warning,
            Subject,
            $"the route {first.Route} removes the JWT of {provider}, which intention {decider} requires",
            verified is null ? "Keep the token's header out of the route's Remove." : ForwardAdvice(verified));
    }

    /// <summary>The providers of the intention whose tokens do not get past a rule.</summary>
    private string[] LostAt(GatewayRule rule, SourceRules intention)
    {
        IEnumerable<JwtLocation> byFilters = rule.Targets
            .Where(target => target.Backend == destination)
            .Select(static target => target.Filters)
            .Append(rule.Filters)
            .SelectMany(static filters => filters.RequestHeaders?.Remove ?? [])
            .Select(static name => new JwtLocation { Header = new() { Name = name } });
        JwtLocation[] removed = [.. JwtReferences.Of([rule.Jwt]).SelectMany(RemovedBy), .. byFilters];
        return [.. intention.JwtProviders.Where(provider => IsLost(provider, removed))];
    }

    /// <summary>Clients use a header if the provider has one, so a parameter that stays does not help them.</summary>
    private bool IsLost(string provider, JwtLocation[] removed)
    {
        IReadOnlyList<JwtLocation> all = LocationsOf(provider);
        JwtLocation[] usual = [.. all.Where(static location => location.QueryParam is null)];
        IReadOnlyList<JwtLocation> needed = usual.Length > 0 ? usual : all;
        return needed.Count > 0 && needed.All(location => Array.Exists(removed, other => IsSamePlace(location, other)));
    }

    /// <summary>A proxy keeps cookies and headers with Forward. It keeps parameters if it keeps a header.</summary>
    private IEnumerable<JwtLocation> RemovedBy(string provider)
    {
        IReadOnlyList<JwtLocation> all = LocationsOf(provider);
        bool forwards = all.Any(static location => location.Header is { Forward: true });
        return all.Where(location => location.Header is { Forward: false } || (location.QueryParam is not null && !forwards));
    }

    /// <returns>None if the provider does not exist.</returns>
    private IReadOnlyList<JwtLocation> LocationsOf(string provider)
    {
        if (!_locations.TryGetValue(provider, out IReadOnlyList<JwtLocation>? locations))
        {
            JwtProviderSpec? spec = reader.Provider(provider)?.Spec;
            locations = spec is { Locations.Count: 0 } ? JwtProviderSpec.DefaultLocations : spec?.Locations ?? [];
            _locations.Add(provider, locations);
        }

        return locations;
    }
}
