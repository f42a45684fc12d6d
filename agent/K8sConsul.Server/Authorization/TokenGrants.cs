using System.Runtime.CompilerServices;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;
using K8sConsul.State;
using K8sConsul.State.Acl;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.Authorization;

/// <summary>Gathers the rules that a token has from policies, templates and identities, its own and those of its roles.</summary>
/// <param name="ownDatacenter">Roles are cached as compiled for this datacenter.</param>
internal sealed class TokenGrants(string ownDatacenter)
{
    /// <summary>
    /// The compiled rules of policies and roles. Records are immutable, so an entry is valid as long as its record exists.
    /// </summary>
    private readonly ConditionalWeakTable<AclRecord, RuleSet> _compiled = [];

    /// <summary>The token's roles, and the policies of both. Links to deleted records are skipped.</summary>
    public static (RoleRecord[] Roles, PolicyRecord[] Policies) Linked(StateSnapshot state, TokenRecord token, WatchSet? watches = null)
    {
        RoleRecord[] roles = [.. token.Roles.Select(link => state.AclRole(link.Id, watches).Role).OfType<RoleRecord>()];
        IEnumerable<AclLink> links = token.Policies
            .Concat(roles.SelectMany(static role => role.Policies))
            .DistinctBy(static link => link.Id, StringComparer.OrdinalIgnoreCase);
        return (roles, [.. links.Select(link => state.AclPolicy(link.Id, watches).Policy).OfType<PolicyRecord>()]);
    }

    /// <exception cref="ApiRefusedException">A policy has a <see cref="PolicyProblemSeverity.Fatal"/> problem.</exception>
    public List<RuleSet> Of(StateSnapshot state, TokenRecord token, string datacenter)
    {
        (RoleRecord[] roles, PolicyRecord[] policies) = Linked(state, token);
        return Of(token, roles, policies, datacenter);
    }

    /// <param name="policies">Those of the token and of its roles.</param>
    /// <exception cref="ApiRefusedException">A policy has a <see cref="PolicyProblemSeverity.Fatal"/> problem.</exception>
    public List<RuleSet> Of(TokenRecord token, RoleRecord[] roles, PolicyRecord[] policies, string datacenter)
    {
        // The rules of a legacy management token are ignored, because it may do everything.
        IReadOnlyList<AclRule> legacy = token.LegacyType == TokenRecord.ClientType
            ? Usable(RuleText.Read(token.LegacyRules, isLegacy: true), token.ToString())
            : [];
        return
        [
            .. policies.Where(policy => AppliesIn(policy.Datacenters, datacenter)).Select(Compile),
            .. roles.Select(role => Compile(role, datacenter)),
            new RuleSet(OfIdentities(token, datacenter).Concat(legacy)),
        ];
    }

    private RuleSet Compile(PolicyRecord policy) =>
        _compiled.GetValue(policy, _ => new RuleSet(Usable(RuleText.Read(policy.Rules), "policy " + GoText.Quote(policy.Name))));

    private RuleSet Compile(RoleRecord role, string datacenter) => IsSame(datacenter, ownDatacenter)
        ? _compiled.GetValue(role, _ => new RuleSet(OfIdentities(role, datacenter)))
        : new RuleSet(OfIdentities(role, datacenter));

    private static IEnumerable<AclRule> OfIdentities(GrantRecord grant, string datacenter) =>
    [
        .. grant.ServiceIdentities.Where(identity => AppliesIn(identity.Datacenters, datacenter)).SelectMany(identity => Identities.Service(identity.ServiceName)),
        .. grant.NodeIdentities.Where(identity => IsSame(identity.Datacenter, datacenter)).SelectMany(identity => Identities.Node(identity.NodeName)),
        .. grant.TemplatedPolicies.Where(policy => AppliesIn(policy.Datacenters, datacenter)).SelectMany(policy => PolicyTemplate.RulesOf(policy.TemplateName, policy.Variable)),
    ];

    private static IReadOnlyList<AclRule> Usable(ParsedPolicy parsed, string owner) =>
        parsed.FirstProblem(PolicyProblemSeverity.Fatal) is { } error
            ? throw ApiRefusedException.Failed($"{owner}: {error}", RefusalCode.UnreadableRules)
            : parsed.Rules;

    private static bool AppliesIn(IReadOnlyList<string> datacenters, string datacenter) =>
        datacenters.Count == 0 || datacenters.Any(named => IsSame(named, datacenter));

    private static bool IsSame(string left, string right) => string.Equals(left, right, StringComparison.OrdinalIgnoreCase);
}
