namespace K8sConsul.Tidy.Tests;

public sealed class VersionTests
{
    [Theory]
    [InlineData("agent/Shared/K8sConsul.Contracts/ConsulVersion.cs", "Product = \"VERSION\";")]
    [InlineData("charts/k8s-consul/Chart.yaml", "\nversion: VERSION\n")]
    [InlineData("charts/k8s-consul/Chart.yaml", "\nappVersion: \"VERSION\"\n")]
    [InlineData("docs/start/install.md", "k8s-consul:VERSION")]
    [InlineData("docs/operate/kubernetes.md", "k8s-consul:VERSION")]
    [InlineData("docs/guides/nomad.md", "k8s-consul:VERSION-nomad")]
    public void Programs_image_and_chart_have_the_version_of_the_build(string file, string text)
    {
        string version = typeof(VersionTests).Assembly.GetName().Version!.ToString(3);
        Assert.Contains(text.Replace("VERSION", version), File.ReadAllText(Checkout.File(file)));
    }
}
