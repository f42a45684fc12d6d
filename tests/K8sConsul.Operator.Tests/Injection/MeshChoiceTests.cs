using System.Text.Json;
using k8s.Models;
using K8sConsul.Controllers.Election;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.ConfigEntries;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Reconcilers;
using K8sConsul.Operator.Tests.Reconciliation;

namespace K8sConsul.Operator.Tests.Injection;

/// <summary>Several meshes include the namespace shop. Each cluster has a namespace of its own name.</summary>
public sealed class MeshChoiceTests
{
    private ConsulCluster[] _clusters = [];
    private string[] _unreadable = [];
    private MeshClaims _claims = MeshClaims.None;
    private DateTimeOffset _now = DateTimeOffset.UnixEpoch;

    /// <param name="history">As for <see cref="Play"/>.</param>
    [Theory]
    [InlineData("a", "a")]
    [InlineData("a; a b", "a")]
    [InlineData("b; a b", "b")]
    [InlineData("a=off; a=off b; a b", "b")]
    [InlineData("a=bank; a=bank b; a=bank,shop b", "b")]
    [InlineData("a=bank; a=bank b=shop; a b=shop", "b")]
    [InlineData("a=shop; a=shop b; a b; a=shop b", "a")]
    [InlineData("a; a b; a=bank b", "b")]
    [InlineData("a; a b; a=bank b; a b", "b")]
    [InlineData("a; a b; a=off b", "b")]
    [InlineData("a; a b c", "a")]
    [InlineData("a; a b; a; a b", "a")]
    [InlineData("a; b", "b")]
    [InlineData("a; c=bank; b; a b", "ambiguous")]
    [InlineData("a; c=bank; a; a b", "a")]
    [InlineData("a; c=bank; 4320; b; a b", "b")]
    [InlineData("a; a b=paused; b=paused; 60", "held")]
    [InlineData("a; a b=paused; b=paused; 60; a b=paused", "a")]
    [InlineData("a; a b=paused; b=paused; 60; b", "b")]
    [InlineData("a; a b; a=unreadable b; 4320", "held")]
    [InlineData("a; a b; a=unreadable b; 4320; a b", "a")]
    [InlineData("a; a b; b", "held")]
    [InlineData("a; a b; b; 9; a b", "a")]
    [InlineData("a; a b; b; 10", "b")]
    [InlineData("a; a b; b; 10; a b", "ambiguous")]
    [InlineData("a; a b; b; 10; a b; a; a b", "a")]
    [InlineData("a; a b; b; 4320; a b", "b")]
    [InlineData("a; a b; a=off b; a b", "ambiguous")]
    [InlineData("a; a b; a b c; a c; 10; a b c", "a")]
    [InlineData("a=shop; a=shop b; a=shop b c; a=shop c; 10; a=shop b c", "a")]
    [InlineData("a b", "ambiguous")]
    [InlineData("a b; b", "b")]
    [InlineData("a b; a=bank b", "b")]
    public void Pods_and_resources_belong_to_the_mesh_that_included_their_namespace_first(string history, string expected)
    {
        Play(history);

        Assert.Equal(expected, PodOutcome());
        Assert.Equal(expected, OutcomeOf(Declare("ServiceRouter", "shop/web--shop")));
    }

    [Fact]
    public void A_change_that_is_not_recorded_yet_takes_nothing()
    {
        Play("b");
        _clusters = [Cluster("a"), Cluster("b")];
        Assert.Equal("b", PodOutcome());

        _clusters = [Cluster("a")];
        Assert.Equal("held", PodOutcome());
    }

    [Theory]
    [InlineData("a; a b", "b/b")]
    [InlineData("a; a b; b", "b")]
    [InlineData("a b", "b/b")]
    public void The_annotation_takes_precedence(string history, string annotation)
    {
        Play(history);
        Declaration router = Declare("ServiceRouter", "shop/web--shop");
        router.Resource.SetAnnotation(MeshAnnotations.Cluster, annotation);

        Assert.Equal(("b", "b"), (PodOutcome(annotation), OutcomeOf(router)));
        Assert.StartsWith("no ConsulCluster c ", PodOutcome("c"));
    }

    [Theory]
    [InlineData("b/consul; a/consul b/consul", "b")]
    [InlineData("c; b/consul c; a/consul b/consul c", "b")]
    [InlineData("b/consul; a/consul b/consul; a/consul", null)]
    public void The_order_decides_among_the_clusters_that_a_short_name_fits(string history, string? expected)
    {
        Play(history);
        Declaration router = Declare("ServiceRouter", "shop/web--shop");
        router.Resource.SetAnnotation(MeshAnnotations.Cluster, "consul");

        Assert.Equal(expected, ResourceRules.ClusterOf(router, _clusters, _claims)?.Namespace());
    }

    [Theory]
    [InlineData("\"web--shop\" is synced to the ConsulCluster a/a")]
    [InlineData("unknown field \"acton\"")]
    [InlineData("the ConsulCluster b/b has no leader")]
    public void No_status_moves_a_resource_out_of_the_mesh_of_its_pods(string message)
    {
        Play("a=off; a=off b; a b");
        Declaration router = Declare("ServiceRouter", "shop/web--shop");
        router.Resource.Status = new() { Conditions = [new() { Type = SyncResult.Synced, Message = message }] };

        Assert.Equal("b", OutcomeOf(router));
    }

    [Theory]
    [InlineData("a; a b", "ProxyDefaults", "b/global", "b")]
    [InlineData("a; a b", "ProxyDefaults", "a/global", "a")]
    [InlineData("a; a b", "ServiceRouter", "b/web--b", "a")]
    [InlineData("a=shop; a=shop b", "ServiceRouter", "a/web--shop", "a")]
    [InlineData("a=shop; a=shop b", "ServiceRouter", "a/web--a", "ambiguous")]
    [InlineData("a; a b; b", "ProxyDefaults", "a/global", "held")]
    public void A_cluster_gets_what_only_its_own_namespace_may_configure(string history, string kind, string key, string expected)
    {
        Play(history);
        Assert.Equal(expected, OutcomeOf(Declare(kind, key)));
    }

    [Theory]
    [InlineData("Registration", "/db", "one")]
    [InlineData("ServiceRouter", "shop/web--shop", "another")]
    public void Without_an_order_a_resource_stays_where_it_is_or_is_ambiguous(string kind, string key, string secondOperator)
    {
        Play("a; a b");
        _clusters[0].SetAnnotation(EntityClaims.Annotation, "one");
        _clusters[1].SetAnnotation(EntityClaims.Annotation, secondOperator);
        Declaration one = Declare(kind, key);
        Assert.Equal("ambiguous", OutcomeOf(one));

        string message = SyncStatus.Success(one, _clusters[1]).Message;
        one.Resource.Status = new() { Conditions = [new() { Type = SyncResult.Synced, Message = message }] };
        Assert.Equal("b", OutcomeOf(one));
    }

    [Theory]
    [InlineData("a; a b", "b")]
    [InlineData("b; a b", "a")]
    [InlineData("a=shop; a=shop b", "b")]
    [InlineData("a; a b=shop", "b")]
    [InlineData("a=shop; a=shop b; a b", "a b")]
    [InlineData("a b", "a b")]
    [InlineData("a=shop; a=shop b=drill", "")]
    [InlineData("a; a b=kube-system", "")]
    [InlineData("a; a b=off", "")]
    public void A_cluster_that_lacks_one_of_its_namespaces_reports_the_overlap(string history, string expected)
    {
        Play(history);
        IEnumerable<ConsulCluster> reporting = _clusters.Where(cluster => MeshOverlap.Of(cluster, _clusters, _claims) is not null);
        Assert.Equal(expected, string.Join(' ', reporting.Select(cluster => cluster.Name())));
    }

    [Theory]
    [InlineData("a=shop; a; a=shop; a; a=shop; a=shop,shop", 1)]
    [InlineData("a; a b; a; a b; a", 2)]
    [InlineData("a; a b; a; 4320", 1)]
    [InlineData("a; a b; b; a=off b=off; 4320", 0)]
    public void Claims_do_not_accumulate(string history, int count)
    {
        Play(history);
        Assert.Equal(count, _claims.All.Count);
        Assert.Same(_claims, _claims.Follow(_clusters, [], _now));
    }

    [Theory]
    [InlineData("")]
    [InlineData("null")]
    [InlineData("[null]")]
    [InlineData("[{}]")]
    [InlineData("""[{"cluster": null, "namespaces": null, "rank": 1}]""")]
    public void Damaged_claims_are_not_read(string json) => Assert.Null(MeshClaims.Parse(json));

    /// <param name="text">NAME, NAME=off, NAME=paused or NAME=NAMESPACES. NAMESPACE/NAME puts it into another namespace.</param>
    private static ConsulCluster Cluster(string text)
    {
        string[] parts = text.Split('=');
        string[] names = parts[0].Split('/');
        string[]? namespaces = parts is [_, not "paused" and var list] ? list.Split(',') : null;
        return new()
        {
            Metadata = new() { NamespaceProperty = names[0], Name = names[^1] },
            Spec = new() { Mesh = new() { Enabled = parts is not [_, "off"], Namespaces = namespaces }, Paused = parts is [_, "paused"] },
        };
    }

    private static Declaration Declare(string kind, string key) => new(
        ResourceKind.All.Single(known => known.Name == kind),
        new MeshResource
        {
            Metadata = new() { NamespaceProperty = key.Split('/')[0], Name = key.Split('/')[1] },
            Spec = JsonElement.Parse("{}"),
        });

    private static string Classify(string message) => message switch
    {
        _ when message.Contains("which is gone", StringComparison.Ordinal) => "held",
        _ when message.Contains("set the annotation", StringComparison.Ordinal) => "ambiguous",
        _ => message,
    };

    /// <param name="history">Steps between semicolons: the clusters that exist from then on, or the minutes that pass.</param>
    private void Play(string history)
    {
        foreach (string step in history.Split("; "))
        {
            if (int.TryParse(step, provider: null, out int minutes))
            {
                _now = _now.AddMinutes(minutes);
            }
            else
            {
                ILookup<bool, string> texts = step.Split(' ').ToLookup(text => text.EndsWith("=unreadable", StringComparison.Ordinal));
                _unreadable = [.. texts[true].Select(Cluster).Select(MeshChoice.NameOf)];
                _clusters = [.. texts[false].Select(Cluster)];
            }

            _claims = MeshClaims.Parse(_claims.Follow(_clusters, _unreadable, _now).ToJson())!;
        }
    }

    private string OutcomeOf(Declaration one) =>
        ResourceRules.ClusterOf(one, _clusters, _claims)?.Name() ?? Classify(ResourceRules.WhyUnassigned(one, _clusters, _claims).Message);

    private string PodOutcome(string? annotation = null)
    {
        V1Pod pod = Yaml.To<V1Pod>("{metadata: {namespace: shop}, spec: {containers: [{name: web}]}}");
        if (annotation is not null)
        {
            pod.SetAnnotation(MeshAnnotations.Cluster, annotation);
        }

        try
        {
            return PodMesh.Choose(pod, MeshChoice.Covering("shop", _clusters), _claims).Name();
        }
        catch (InjectionException refusal)
        {
            return Classify(refusal.Message);
        }
    }
}
