namespace K8sConsul.Chart.Tests;

public sealed class UserRoleTests
{
    private const string Label = "rbac.authorization.k8s.io/aggregate-to-";

    [Fact]
    public void The_roles_of_users_get_nothing_by_default() =>
        Assert.DoesNotContain(Label, Charts.RenderPlain("crds.install=false").Text, StringComparison.Ordinal);

    [Fact]
    public void View_reads_every_namespaced_kind_and_edit_writes_all_but_clusters()
    {
        Charts chart = Charts.RenderPlain("rbac.aggregateClusterRoles=true,crds.mesh=true");
        string[] kinds =
        [
            .. from crd in chart.OfKind("CustomResourceDefinition")
               where crd.Text("spec.scope") == "Namespaced"
               select crd.Name,
        ];
        Assert.Contains("serviceintentions.consul.hashicorp.com", kinds);
        Assert.Equivalent(kinds, KindsOf("view", "get list watch"), strict: true);
        Assert.Equivalent(
            kinds.Where(kind => kind != "consulclusters.k8sconsul.io").ToArray(),
            KindsOf("edit", "create update patch delete deletecollection"),
            strict: true);

        string[] KindsOf(string role, string verbs) =>
        [
            .. from rule in Assert.Single(chart.Objects, one => one.Has($"metadata.labels[\"{Label}{role}\"]")).List("rules")
               where string.Join(' ', rule.List("verbs").Select(verb => verb.Text(""))) == verbs
               from resource in rule.List("resources")
               select $"{resource.Text("")}.{rule.Text("apiGroups[0]")}",
        ];
    }
}
