using Xunit.Sdk;
using Xunit.v3;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>Runs the tests that share the installation one after the other, because any other test removes it.</summary>
public sealed class SharedInstallationFirst : ITestCaseOrderer
{
    public IReadOnlyCollection<TTestCase> OrderTestCases<TTestCase>(IReadOnlyCollection<TTestCase> testCases)
        where TTestCase : notnull, ITestCase =>
        [.. DefaultTestCaseOrderer.Instance.OrderTestCases(testCases).OrderBy(test => !SharesInstallationAttribute.IsOn(test.Traits))];
}
