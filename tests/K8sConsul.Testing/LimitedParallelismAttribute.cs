using Xunit.Sdk;
using Xunit.v3;

namespace K8sConsul.Testing;

/// <summary>Limits how many test classes of an assembly run at once.</summary>
/// <remarks>
/// The number of processors says little about the CPU time that a process gets: a container may see 64 and have two, and
/// <c>dotnet test</c> runs all assemblies at once. With one test for each processor, tests would starve each other until they time out.
/// </remarks>
[AttributeUsage(AttributeTargets.Assembly)]
public sealed class LimitedParallelismAttribute : Attribute, IParallelizationAttribute
{
    /// <summary>Also for a test that spreads its own work over threads.</summary>
    public static int Threads { get; } = Math.Min(Environment.ProcessorCount, 4);

    public ParallelMode? GetMode() => ParallelMode.Collections;

    public int? GetMaxThreads() => Threads;

    public ParallelAlgorithm? GetAlgorithm() => ParallelAlgorithm.Conservative;
}
