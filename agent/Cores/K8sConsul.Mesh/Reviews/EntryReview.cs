using System.Runtime.CompilerServices;
using K8sConsul.Mesh.ApiEntries;

namespace K8sConsul.Mesh.Reviews;

/// <summary>The warnings that follow from one config entry alone.</summary>
public static class EntryReview
{
    /// <summary>Entries are immutable, and a review may compile regular expressions.</summary>
    private static readonly ConditionalWeakTable<ConfigEntry, RuleWarning[]> _known = [];

    /// <summary>The kinds that can have warnings.</summary>
    public static IReadOnlyList<string> Kinds { get; } =
    [
        ConfigEntryKinds.ServiceIntentions, ConfigEntryKinds.HttpRoute, ConfigEntryKinds.TcpRoute, ConfigEntryKinds.ServiceRouter,
        ConfigEntryKinds.ServiceDefaults,
    ];

    public static IReadOnlyList<RuleWarning> Of(ConfigEntry entry) => _known.GetValue(entry, static unknown => [.. Find(unknown)]);

    internal static string OwnerOf(string kind, string name) => $"{kind}/{name}";

    internal static RulePlace PlaceOf(ConfigEntry entry, string rule = "") => new(OwnerOf(entry.Kind, entry.Name), rule);

    private static IEnumerable<RuleWarning> Find(ConfigEntry entry) => entry switch
    {
        ServiceIntentionsEntry intentions => OfIntentions(intentions),
        ServiceRouterEntry router => OfOrder(router, "Routes", router.Routes.Select(static route => route.Match?.Http)),
        ServiceDefaultsEntry { RateLimits.InstanceLevel.Routes: var routes } =>
            OfOrder(entry, "RateLimits.InstanceLevel.Routes", routes.Select(static route => route.ToMatch())),
        OpaqueEntry { Kind: ConfigEntryKinds.HttpRoute } route =>
            from rule in route.ReadLeniently<HttpRouteSpec>().Rules.Index()
            where rule.Item.Filters.Jwt is { Providers.Count: 0 }
            select EmptyJwt(PlaceOf(entry, $"Rules[{rule.Index}]")),
        _ => [],
    };

    private static RuleWarning EmptyJwt(RulePlace place) => new(place, "has a JWT block that requires no token", "it has no Providers");

    private static RuleWarning[] OfOrder(ConfigEntry entry, string field, IEnumerable<HttpMatch?> matches)
    {
        var review = new RuleReview();
        review.Add([.. matches.Select(RuleOf)]);
        return review.Warnings;

        SampledRule RuleOf(HttpMatch? match, int index) =>
            new(PlaceOf(entry, $"{field}[{index}]"), match ?? new HttpMatch(), RuleGuards.None, review.Budget);
    }

    private static List<RuleWarning> OfIntentions(ServiceIntentionsEntry entry)
    {
        var review = new RuleReview();
        List<RuleWarning> warnings = entry.Jwt is { Providers.Count: 0 } ? [EmptyJwt(PlaceOf(entry))] : [];
        foreach (IntentionSource source in entry.Sources.Where(static source => source.Permissions.Count > 0))
        {
            string caller = source.Peer.Length > 0 ? $"{source.Name} in the peer {source.Peer}" : source.Name;
            List<SampledRule> rules = [];
            foreach ((int index, IntentionPermission permission) in source.Permissions.Index())
            {
                RulePlace place = PlaceOf(entry, $"Permissions[{index}] of {caller}");
                var guards = new RuleGuards { Denies = permission.Action != Intention.Allow, Jwt = permission.Jwt?.ToFilter() };
                rules.Add(new SampledRule(place, permission.Http ?? new HttpMatch(), guards, review.Budget));
                if (permission is { Action: Intention.Allow, Jwt.Providers.Count: 0 })
                {
                    warnings.Add(EmptyJwt(place));
                }
            }

            review.Add([.. rules]);
        }

        warnings.AddRange(review.Warnings);
        return warnings;
    }
}
