using k8s.Models;
using K8sConsul.Contracts.Model;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.SelfService;

namespace K8sConsul.Operator.Tests.SelfService;

/// <summary>Each test applies plans to a list of rules, and reads them as <c>PREFIX=KIB</c>.</summary>
public sealed class RetentionPlanTests
{
    private const int Kibibyte = 1024;

    private readonly AccessSpec _access = new()
    {
        Namespaces = ["shop", "bank"],
        Read = new() { KeyPrefixes = [""] },
        Write = new() { KeyPrefixes = ["$NAMESPACE/"] },
        History = new() { MaxBytes = new("100Ki") },
    };

    private readonly ConsulCluster _cluster = new() { Metadata = new() { Name = "consul", NamespaceProperty = "consul", Uid = "uid" } };

    /// <summary>The oldest first.</summary>
    private readonly OrderedDictionary<ObjectKey, ConsulKeysSpec?> _resources = [];
    private readonly SortedDictionary<string, KvRetentionEntry> _rules = new(StringComparer.Ordinal);
    private readonly List<string> _purged = [];

    public RetentionPlanTests()
    {
        _cluster.Spec.Access = [_access];
    }

    [Fact]
    public void Only_the_namespace_of_the_cluster_needs_no_grant()
    {
        _access.History = null;
        Declare("shop/a", 10);
        Declare("consul/b", 500);

        Assert.Equal("consul/b/=500 a:Forbidden", Reconcile());
    }

    [Fact]
    public void Each_namespace_gets_the_sum_of_its_entries()
    {
        _cluster.Spec.Access!.Add(new AccessSpec { Namespaces = ["shop"], History = new() { MaxBytes = new("20Ki") } });
        Declare("shop/a", 60);
        Declare("shop/b", 60);
        Declare("bank/c", 60);
        Declare("bank/d", 60);

        Assert.Equal("bank/c/=60 shop/a/=60 shop/b/=60 d:Forbidden", Reconcile());
    }

    [Fact]
    public void An_older_resource_that_asks_for_more_takes_nothing_from_a_newer_one()
    {
        Declare("shop/a", 50);
        Declare("shop/b", 50);
        Reconcile();

        Declare("shop/a", 100);
        Assert.Equal("shop/a/=50 shop/b/=50 a:Forbidden", Reconcile());

        _resources.Remove(new ObjectKey("shop", "b"));
        Assert.Equal("shop/a/=100", Reconcile());
        Assert.Equal(["shop/b/"], _purged);
    }

    [Theory]
    [InlineData("70Ki", "shop/a/=50 shop/b/=20 b:Forbidden")]
    [InlineData("30Ki", "shop/a/=30 a:Forbidden b:Forbidden")]
    [InlineData("0", "a:Forbidden b:Forbidden")]
    [InlineData("-1", "shop/a/=50 shop/b/=50 a:Forbidden b:Forbidden")]
    [InlineData("16m", "shop/a/=50 shop/b/=50 a:Forbidden b:Forbidden")]
    [InlineData("16", "shop/a/=50 shop/b/=50 a:Forbidden b:Forbidden")]
    [InlineData("1e30", "shop/a/=50 shop/b/=50")]
    public void A_smaller_grant_takes_only_what_exceeds_it_and_a_mistyped_one_nothing(string grant, string expected)
    {
        Declare("shop/a", 50);
        Declare("shop/b", 50);
        Reconcile();

        _access.History!.MaxBytes = new ResourceQuantity(grant);

        Assert.Equal(expected, Reconcile());
    }

    [Theory]
    [InlineData("source", "a:InvalidSpec")]
    [InlineData("prefix", "a:Forbidden")]
    [InlineData("granted prefix", "a:InvalidSpec")]
    [InlineData("bytes", "a:InvalidSpec")]
    [InlineData("age", "a:InvalidSpec")]
    [InlineData("decoding", "")]
    public void A_mistake_keeps_the_rule_but_not_beyond_the_grant(string mistake, string refusal)
    {
        ConsulKeysSpec spec = Declare("shop/a", 50);
        Reconcile();
        Action make = mistake switch
        {
            "source" => () => spec.Data = null,
            "prefix" => () => spec.Prefix = "shpo/a/",
            "granted prefix" => () => spec.Prefix = "shop/aa/",
            "bytes" => () => spec.History!.MaxBytes = new ResourceQuantity("16m"),
            "age" => () => spec.History!.MaxAge = "999999h",
            _ => () => _resources[new ObjectKey("shop", "a")] = null,
        };
        make();
        Assert.Equal($"shop/a/=50 {refusal}".Trim(), Reconcile());

        _access.History!.MaxBytes = new ResourceQuantity("10Ki");
        Assert.StartsWith("shop/a/=10", Reconcile(), StringComparison.Ordinal);

        _access.Write = null;
        Reconcile();
        Assert.Equal(["shop/a/"], _purged);
    }

    [Fact]
    public void The_rule_goes_with_the_field_and_only_then_moves_to_another_prefix()
    {
        ConsulKeysSpec moved = Declare("shop/a", 60);
        ConsulKeysSpec ended = Declare("shop/b", 40);
        Reconcile();

        moved.Prefix = "shop/c/";
        ended.History = null;
        Assert.Equal("shop/a/=60 a:InvalidSpec", Reconcile());

        moved.History = null;
        Assert.Empty(Reconcile());

        Declare("shop/a", 60, "shop/c/");
        Assert.Equal("shop/c/=60", Reconcile());
    }

    [Fact]
    public void A_mirror_needs_write_access_for_a_history()
    {
        ConsulKeysSpec spec = Declare("shop/a", 10, "bank/");
        spec.Mode = ConsulKeysSpec.Mirror;
        spec.Data = null;

        Assert.Equal("a:Forbidden", Reconcile());
    }

    [Fact]
    public void A_second_resource_for_a_prefix_waits_and_then_inherits_the_versions()
    {
        Declare("shop/a", 10, "shop/");
        Declare("shop/b", 20, "shop/");
        Assert.Equal("shop/=10 b:Duplicate", Reconcile());

        _resources.Remove(new ObjectKey("shop", "a"));

        Assert.Equal("shop/=20", Reconcile());
        Assert.Empty(_purged);
    }

    [Theory]
    [InlineData("shop/a", "shop/", "shop/=7 a:NameConflict")]
    [InlineData("shop/a", "shop/x/", "shop/=7 a:NameConflict")]
    [InlineData("consul/a", "shop/", "shop/=7 a:NameConflict")]
    [InlineData("consul/a", "shop/x/", "shop/=7 shop/x/=10")]
    public void The_rule_of_an_administrator_is_neither_changed_nor_overridden(string resource, string prefix, string expected)
    {
        _rules["shop/"] = new KvRetentionEntry { Prefix = "shop/", MaxBytes = 7 * Kibibyte };
        Declare(resource, 10, prefix);

        Assert.Equal(expected, Reconcile());
    }

    [Theory]
    [InlineData("consul/a", "shop/=10 b:Duplicate")]
    [InlineData("shop/a", "shop/=10 shop/x/=1")]
    public void A_namespace_cannot_take_over_the_versions_that_another_one_keeps(string owner, string expected)
    {
        Declare(owner, 10, "shop/");
        Reconcile();

        Declare("shop/b", 1, "shop/x/");

        Assert.Equal(expected, Reconcile());
    }

    [Fact]
    public void In_the_snapshot_of_another_cluster_a_resource_adopts_its_rule_and_other_rules_stay()
    {
        Declare("shop/a", 10);
        Declare("shop/b", 10);
        Reconcile();
        _resources.Remove(new ObjectKey("shop", "b"));
        _cluster.Metadata.Uid = "later";

        Assert.Equal("shop/a/=10 shop/b/=10", Reconcile());
        Assert.Equal("later", OwnerMark.Parse(_rules["shop/a/"].Description)!.ClusterUid);
    }

    [Fact]
    public void A_namespace_cannot_use_up_the_rules_of_the_cluster()
    {
        for (int i = 0; i <= RetentionPlan.RulesPerNamespaceMax; i++)
        {
            Declare($"shop/r{i}", 1);
        }

        Assert.EndsWith("=1 r32:TooLarge", Reconcile(), StringComparison.Ordinal);
        Assert.Equal(RetentionPlan.RulesPerNamespaceMax, _rules.Count);
    }

    [Fact]
    [Searched]
    public void After_any_changes_a_namespace_stays_within_its_grant()
    {
        var random = new Random(FreshSeed.Or(1));
        for (int step = 0; step < 3000; step++)
        {
            ConsulKeysSpec spec = Declare($"shop/r{random.Next(6)}", random.Next(60), $"shop/{random.Next(5)}/");
            spec.History = random.Next(6) == 0 ? null : spec.History;
            spec.Data = random.Next(6) == 0 ? null : spec.Data;
            int grant = random.Next(4) == 0 ? random.Next(100) : 100;
            _access.History!.MaxBytes = new ResourceQuantity($"{grant}Ki");

            Reconcile();

            Assert.InRange(_rules.Values.Sum(static rule => rule.MaxBytes), 0, grant * Kibibyte);
        }

        Assert.NotEmpty(_purged);
    }

    [Theory]
    [InlineData("\"2Ki\"")]
    [InlineData("2048")]
    public void A_grant_is_a_quantity_in_either_form(string bytes)
    {
        string json = """{"spec": {"access": [{"namespaces": ["shop"], "history": {"maxBytes": BYTES}}]}, "metadata": {}}""";
        ConsulCluster cluster = KubeJson.Deserialize<ConsulCluster>(json.Replace("BYTES", bytes, StringComparison.Ordinal));

        Assert.Equal(2048, new AccessGrant(cluster, "shop").HistoryBytes);
    }

    /// <param name="resource">NAMESPACE/NAME, which is also the default prefix.</param>
    private ConsulKeysSpec Declare(string resource, int kibibytes, string? prefix = null)
    {
        var spec = new ConsulKeysSpec
        {
            Prefix = prefix ?? resource + "/",
            Data = new Dictionary<string, string>(StringComparer.Ordinal),
            History = new KeyHistorySpec { MaxBytes = new ResourceQuantity($"{kibibytes}Ki") },
        };
        string[] parts = resource.Split('/');
        _resources[new ObjectKey(parts[0], parts[1])] = spec;
        return spec;
    }

    /// <summary>Also checks that the next plan has nothing to do.</summary>
    /// <returns>The rules, and then the refusals as <c>NAME:REASON</c>.</returns>
    private string Reconcile()
    {
        RetentionPlan plan = Plan();
        foreach (string prefix in plan.Deletions)
        {
            _rules.Remove(prefix);
            _purged.Add(prefix);
        }

        foreach ((_, KvRetentionEntry rule) in plan.Writes)
        {
            _rules[rule.Prefix] = rule;
        }

        Assert.Empty(Plan().Deletions);
        Assert.Empty(Plan().Writes);
        IEnumerable<string> refusals = plan.Refusals.Select(static refusal => $"{refusal.Key.Resource.Name}:{refusal.Value.Reason}");
        return string.Join(' ', _rules.Values.Select(static rule => $"{rule.Prefix}={rule.MaxBytes / Kibibyte}").Concat(refusals));
    }

    private RetentionPlan Plan()
    {
        string uid = _cluster.Metadata.Uid;
        RetentionClaim[] claims =
        [
            .. _resources.Select(resource => new RetentionClaim(
                new OwnerMark("dc1", uid, nameof(ConsulKeys), resource.Key),
                new AccessGrant(_cluster, resource.Key.Namespace),
                resource.Value)),
        ];
        return new RetentionPlan(claims, [.. _rules.Values], mark => mark?.ClusterUid == uid);
    }
}
