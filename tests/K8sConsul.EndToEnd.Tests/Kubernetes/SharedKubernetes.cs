using K8sConsul.EndToEnd.Tests.Image;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>One Kubernetes for all tests of a class: making one takes as long as most tests.</summary>
public sealed class SharedKubernetes : IAsyncDisposable
{
    private KubernetesCluster? _cluster;

    /// <summary>The inventory right after the shared installation was made. Null if there is none that the next test may use.</summary>
    private string[]? _installed;

    /// <summary>
    /// A Kubernetes with nothing but the chart, installed with its default values. The installation of the test before is used again if
    /// that test passed, and if the inventory is the same as after the installation once the test's objects are deleted.
    /// </summary>
    internal async Task<KubernetesCluster> InstalledAsync()
    {
        Assert.True(SharesInstallationAttribute.IsOn(TestContext.Current.Test!.Traits), "The test needs [SharesInstallation].");
        if (_cluster is not null && _installed is not null)
        {
            string changes = await CleanAndCompareAsync(_cluster, _installed);
            TestContext.Current.TestOutputHelper?.WriteLine(
                changes.Length == 0 ? "the installation is reused" : $"the installation has changed, and is replaced:\n{changes}");
            if (changes.Length == 0)
            {
                return _cluster;
            }
        }

        KubernetesCluster cluster = await EmptyAsync();
        await cluster.RunAsync($"helm install k8s-consul '{Checkout.File("charts/k8s-consul")}' --wait --timeout=4m");
        _installed = await cluster.InventoryAsync();
        return cluster;
    }

    /// <param name="family">Another one than that of the running cluster replaces it.</param>
    internal async Task<KubernetesCluster> EmptyAsync(string family = KubernetesCluster.DefaultFamily)
    {
        _installed = null;
        string image = Containers.ImageUnderTest();
        if (_cluster is not null && KubernetesCluster.RunningFamily != family)
        {
            await _cluster.DisposeAsync();
            _cluster = null;
        }

        if (_cluster is null)
        {
            _cluster = await KubernetesCluster.StartAsync(nodes: 3, family);
            await _cluster.ControlAsync($"load {image} busybox:1.36");
        }

        await _cluster.EmptyAsync();
        return _cluster;
    }

    /// <summary>A test that failed may have stopped halfway through a change that the inventory does not show.</summary>
    internal void EndTest(TestResult? result)
    {
        if (result != TestResult.Passed)
        {
            _installed = null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }
    }

    /// <returns>What differs from the inventory, or why the cleanup failed. Empty if the installation is unchanged.</returns>
    private static async Task<string> CleanAndCompareAsync(KubernetesCluster cluster, string[] installed)
    {
        ShellResult cleanup = await cluster.TryEmptyExceptChartAsync();
        if (cleanup.ExitCode != 0)
        {
            return cleanup.ToString();
        }

        string[] current = await cluster.InventoryAsync();
        IEnumerable<string> missing = installed.Except(current, StringComparer.Ordinal).Select(line => "- " + line);
        IEnumerable<string> added = current.Except(installed, StringComparer.Ordinal).Select(line => "+ " + line);
        return string.Join('\n', missing.Concat(added));
    }
}
