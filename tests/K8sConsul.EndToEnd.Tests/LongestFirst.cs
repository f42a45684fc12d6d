using K8sConsul.EndToEnd.Tests;
using K8sConsul.EndToEnd.Tests.Kubernetes;
using Xunit.Sdk;
using Xunit.v3;

[assembly: TestCollectionOrderer(typeof(LongestFirst))]

// These tests mostly wait, so more of them run at once than a small machine has cores.
[assembly: Parallelization(MaxThreads = 4)]

namespace K8sConsul.EndToEnd.Tests;

/// <summary>The tests on Kubernetes wait for pods most of the time, and take as long as all others together: those run beside them.</summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    public IReadOnlyCollection<TTestCollection> OrderTestCollections<TTestCollection>(IReadOnlyCollection<TTestCollection> testCollections)
        where TTestCollection : ITestCollection =>
        [.. testCollections.OrderByDescending(static collection => collection.TestCollectionDisplayName.Contains(nameof(KubernetesTests), StringComparison.Ordinal))];
}
