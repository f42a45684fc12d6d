using K8sConsul.EndToEnd.Tests.Image;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>The resources for tokens and keys, as docs/guides/resources.md uses them.</summary>
public sealed partial class KubernetesTests
{
    [Fact]
    [FullTier(Part.Kubernetes)]
    [SharesInstallation]
    public async Task After_one_apply_a_pod_reads_its_own_keys_and_not_those_of_its_neighbour()
    {
        const string Read = "kubectl -n shop exec web -- consul kv get";
        const string Tokens = ConsulAsAdmin + " acl token list";
        await StartAsync(servers: 1, "acl: {enabled: true}\n  access: [{namespaces: [shop], write: {keyPrefixes: [$NAMESPACE/]}}]");
        await _cluster.RunAsync($"{ConsulAsAdmin} kv put bank/pin 1234 && {ConsulAsAdmin} snapshot save /tmp/empty.snap");
        await _cluster.RunAsync("kubectl create namespace shop");
        await _cluster.PrintsAsync("kubectl -n shop get serviceaccounts -o name", "/default");

        string guide = await File.ReadAllTextAsync(Checkout.File("docs/guides/resources.md"));
        await _cluster.ApplyAsync(guide.Split("```yaml\n")[2].Split("```")[0]
            .Replace("metadata: {", "metadata: {namespace: shop, ")
            .Replace("image: k8s-consul", "image: " + Containers.ImageUnderTest()));
        await AssertAccessAsync();
        await AssertTemplateRendersKeyAsync();

        await _cluster.RunAsync($"{ConsulAsAdmin} snapshot restore /tmp/empty.snap");
        await AssertAccessAsync();

        await _cluster.PrintsAsync(Tokens, "shop/web");
        await _cluster.RunAsync("kubectl -n shop delete pod web --now && kubectl delete namespace shop --timeout=120s");
        await _cluster.LacksAsync(Tokens, "shop/web");

        async Task AssertAccessAsync()
        {
            await _cluster.PrintsAsync(Read + " shop/greeting", "^hello\n$");
            Assert.Contains("403", await _cluster.RunAsync($"! {Read} bank/pin 2>&1"));
        }
    }

    /// <summary>The renderer of the image takes the address and the token from the pod's Secret.</summary>
    private async Task AssertTemplateRendersKeyAsync()
    {
        const string Render = """
            kubectl -n shop exec -i web -- sh -c 'cat >/tmp/in && consul-template -template /tmp/in:/tmp/out -once' <<'END'
            greeting = {{ key "shop/greeting" }}
            END
            """;
        await _cluster.RunAsync(Render);
        Assert.Equal("greeting = hello\n", await _cluster.RunAsync("kubectl -n shop exec web -- cat /tmp/out"));
    }
}
