namespace K8sConsul.Chart.Tests;

public sealed class CniValuesTests
{
    private const string Switch = "spec.template.spec.containers[0].env[name=OPERATOR_CNI].value";

    /// <summary>Release 2.1 ignored HashiCorp's value, so an upgrade must not make pods depend on a privileged DaemonSet.</summary>
    [Theory]
    [InlineData("cni.enabled=false")]
    [InlineData("connectInject.cni.enabled=true", "connectInject.cni.enabled")]
    [InlineData("connectInject.cni.cniBinDir=/home/kubernetes/bin", "connectInject.cni.cniBinDir")]
    [InlineData("cni.binDir=/home/kubernetes/bin", "cni.binDir")]
    public void The_plugin_is_off_unless_its_own_value_turns_it_on(string set, params string[] warned)
    {
        Charts chart = Charts.RenderPlain(set);

        Assert.Empty(chart.OfKind("DaemonSet"));
        Assert.False(chart.Single("Deployment").Has(Switch));
        Assert.Equal(warned, chart.Warned);
    }

    [Fact]
    public void The_installer_sees_the_plugins_at_the_nodes_path_and_has_no_token()
    {
        Charts chart = Charts.RenderPlain("cni.enabled=true,cni.namespace=kube-system,cni.binDir=/home/kubernetes/bin");

        Manifest pods = chart.Single("DaemonSet");
        Assert.Equal("true", chart.Single("Deployment").Text(Switch));
        Assert.Equal("kube-system", pods.Text("metadata.namespace"));
        Assert.Equal("true", pods.Text("spec.template.spec.hostNetwork"));
        Assert.Equal("false", chart.Single("ServiceAccount", "consul-cni").Text("automountServiceAccountToken"));
        Assert.All(
            ["volumes[name=bin].hostPath.path", "initContainers[0].volumeMounts[0].mountPath", "containers[0].volumeMounts[0].mountPath"],
            path => Assert.Equal("/home/kubernetes/bin", pods.Text("spec.template.spec." + path)));
        Assert.Empty(chart.Warned);
    }

    [Theory]
    [InlineData("cni.binDir=opt/cni", "/cni/binDir")]
    [InlineData("cni.confDir=/", "/cni/confDir")]
    public void A_folder_must_be_an_absolute_path_below_the_root(string set, string expected) =>
        Assert.Contains(expected, Assert.Throws<HelmException>(() => Charts.RenderPlain("cni.enabled=true", set)).Message);
}
