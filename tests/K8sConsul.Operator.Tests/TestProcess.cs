using System.Runtime.CompilerServices;
using K8sConsul.Entities;

namespace K8sConsul.Operator.Tests;

internal static class TestProcess
{
    /// <summary>The Kubernetes client's JSON options become read-only at their first use, which may be in any test.</summary>
    [ModuleInitializer]
    internal static void RegisterEntities() => EntityJson.Register();
}
