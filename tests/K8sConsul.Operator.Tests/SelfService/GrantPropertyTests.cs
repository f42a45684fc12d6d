using System.Text.RegularExpressions;
using K8sConsul.Acl;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.SelfService;

namespace K8sConsul.Operator.Tests.SelfService;

/// <summary>
/// Random grants and resources. The real authorizer gets random combinations of what was accepted, and whatever it allows must be
/// allowed by a second, naive reading of the grant, which knows only single names.
/// </summary>
public sealed class GrantPropertyTests
{
    private const string Namespace = "shop";

    private static readonly string[] Names =
    [
        "", "s", "shop", "shop/", "shop/a", "shop/a/", "shop-", "shop-a", "shop-admin/", "Shop/", "bank/", "web", "web--shop", "web--bank",
        "shop-a--bank", "web-sidecar-proxy", "web--shop-sidecar-proxy", "*",
    ];

    private static readonly string[] Questions =
        [.. Names.SelectMany(name => (string[])[name, name + "x", name + "--bank", name + "-sidecar-proxy"]).Distinct()];

    private static readonly string[] Patterns = ["*", "web", "web*", "$NAMESPACE", "$NAMESPACE-*", "*--$NAMESPACE", "s*a", "web--bank"];
    private static readonly string[] Prefixes = ["", "$NAMESPACE/", "$NAMESPACE/a/", "bank/", "$NAMESPACE"];
    private static readonly string[] NamedKeywords =
        ["key", "key", "service", "service", "Service", "node", "agent", "query", "session", "event"];
    private static readonly string[] PlainKeywords = ["acl", "operator", "mesh", "peering", "keyring"];
    private static readonly string[] Levels = ["read", "write", "write", "WRITE", "list", "deny"];

    [Fact]
    [Searched]
    public void Whatever_accepted_resources_allow_is_within_the_grant()
    {
        HashSet<(AclResource, AclAccess)> seen = [];
        foreach (int seed in FreshSeed.RangeOr(0, count: 400))
        {
            var random = new Random(seed);
            ConsulCluster cluster = RandomCluster(random);
            List<RuleSet> accepted = AcceptedRules(random, new AccessGrant(cluster, Namespace));
            for (int token = 0; token < 3; token++)
            {
                var authorizer = new Authorizer(accepted.Where(_ => random.Next(3) > 0), allowsByDefault: false, "token");
                foreach ((AclResource resource, AclAccess access, string name) in AllowedBy(authorizer))
                {
                    seen.Add((resource, access));
                    Assert.True(IsGranted(cluster, resource, access, name), $"seed {seed}: {access} of {resource} \"{name}\"");
                }
            }
        }

        // Reading and writing keys, services, intentions, queries and sessions, and reading nodes and agents.
        Assert.Equal(12, seen.Count);
    }

    private static IEnumerable<(AclResource, AclAccess, string)> AllowedBy(Authorizer authorizer) =>
        from resource in Enum.GetValues<AclResource>()
        from access in (AclAccess[])[AclAccess.Read, AclAccess.Write]
        from name in Questions
        where authorizer.May(access, resource, name)
        select (resource, access, name);

    private static bool IsGranted(ConsulCluster cluster, AclResource resource, AclAccess access, string name)
    {
        AccessSpec[] entries = [.. cluster.Spec.Access!.Where(entry => entry.Namespaces.Any(pattern => IsMatch(pattern, Namespace)))];
        IEnumerable<WriteAccessSpec> sections =
            entries.SelectMany(entry => access == AclAccess.Write ? [entry.Write!] : new[] { entry.Write!, entry.Read! });
        string service = Regex.Replace(name, "-sidecar-proxy$", "");
        bool isForeignIdentity = access == AclAccess.Write && cluster.Spec.Mesh!.Enabled && !service.EndsWith("--" + Namespace);
        return sections.Any(section => resource switch
        {
            AclResource.Key => section.KeyPrefixes!.Any(prefix => prefix is "" or [.., '/'] && IsMatch(prefix + "*", name)),
            AclResource.Service or AclResource.Intention => section.Services!.Any(pattern =>
                (IsMatch(pattern, name) || IsMatch(pattern, service)) && !(isForeignIdentity && pattern.Contains('*'))),
            AclResource.Query => section.Queries!.Any(pattern => IsMatch(pattern, name)),
            AclResource.Session => section.Sessions!.Any(pattern => IsMatch(pattern, name)),
            AclResource.Node => section is ReadAccessSpec read && read.Nodes!.Any(pattern => IsMatch(pattern, name)),
            AclResource.Agent => section is ReadAccessSpec read && read.Agents!.Any(pattern => IsMatch(pattern, name)),
            _ => false,
        });
    }

    private static bool IsMatch(string pattern, string name) => name.Length == 0
        ? pattern == "*"
        : System.IO.Enumeration.FileSystemName.MatchesSimpleExpression(pattern.Replace("$NAMESPACE", Namespace), name, ignoreCase: false);

    private static List<RuleSet> AcceptedRules(Random random, AccessGrant grant)
    {
        List<RuleSet> accepted = [];
        for (int i = 0; i < 25; i++)
        {
            string text = string.Join('\n', Enumerable.Range(0, random.Next(1, 3)).Select(_ => RandomRule(random)));
            Offer(() => AclAdmission.Check(new ConsulPolicySpec { Rules = text }, grant), RuleText.Read(text).Rules);
        }

        string name = Pick(random, Names);
        Offer(() => AclAdmission.Check(new RightsSpec { ServiceIdentities = [name] }, grant), Identities.Service(name));
        Offer(() => AclAdmission.Check(new RightsSpec { NodeIdentities = [name] }, grant), Identities.Node(name));
        foreach (PolicyTemplate template in PolicyTemplate.All)
        {
            var policy = new TemplatedPolicySpec { Template = template.Name, Name = template.NameMeaning.Length == 0 ? "" : name };
            Offer(
                () => AclAdmission.Check(new RightsSpec { TemplatedPolicies = [policy] }, grant),
                PolicyTemplate.RulesOf(policy.Template, policy.Name));
        }

        return accepted;

        void Offer(Action check, IEnumerable<AclRule> rules)
        {
            if (Record.Exception(check) is { } refusal)
            {
                Assert.IsType<ReconcileException>(refusal);
            }
            else
            {
                accepted.Add(new RuleSet(rules));
            }
        }
    }

    private static string RandomRule(Random random)
    {
        if (random.Next(10) == 0)
        {
            return $"{Pick(random, PlainKeywords)} = \"{Pick(random, Levels)}\"";
        }

        string keyword = Pick(random, NamedKeywords) + Pick(random, ["", "_prefix"]);
        string intentions = keyword.StartsWith("service") && random.Next(2) == 0 ? $" intentions = \"{Pick(random, Levels)}\"" : "";
        return $"{keyword} \"{Pick(random, Names)}\" {{ policy = \"{Pick(random, Levels)}\"{intentions} }}";
    }

    private static ConsulCluster RandomCluster(Random random)
    {
        return new ConsulCluster
        {
            Metadata = new() { Name = "consul", NamespaceProperty = "consul" },
            Spec = new() { Mesh = new() { Enabled = random.Next(2) == 0 }, Access = [Entry(), Entry()] },
        };

        AccessSpec Entry() => new()
        {
            Namespaces = [Pick(random, ["shop", "s*", "*", "bank", "shop-*"])],
            Read = Fill(new ReadAccessSpec { Nodes = Some(Patterns), Agents = Some(Patterns) }),
            Write = Fill(new WriteAccessSpec()),
        };

        T Fill<T>(T section)
            where T : WriteAccessSpec
        {
            (section.KeyPrefixes, section.Services) = (Some(Prefixes), Some(Patterns));
            (section.Queries, section.Sessions) = (Some(Patterns), Some(Patterns));
            return section;
        }

        string[] Some(string[] choices) => random.GetItems(choices, random.Next(3));
    }

    private static string Pick(Random random, string[] choices) => choices[random.Next(choices.Length)];
}
