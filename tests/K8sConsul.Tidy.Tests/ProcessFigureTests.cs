using System.Text.RegularExpressions;

namespace K8sConsul.Tidy.Tests;

/// <summary>The figures of a test process depend on the machine and on the tests that run at the same time.</summary>
public sealed partial class ProcessFigureTests
{
    private static readonly Dictionary<string, string> _exceptions = new()
    {
        ["Testing/OwnProcess.cs"] = "It refuses a test of the first tier, and gives the others a process of their own.",
        ["Agent.Tests/Support/OtherThreads.cs"] = "It delays a manual clock while a thread is busy, and judges nothing.",
    };

    [Fact]
    public void No_test_of_the_first_tier_reads_the_figures_of_its_process() => TestSource.AssertOnlyExceptions(
        TestSource.OfFirstTierProjects().SelectMany(Find),
        _exceptions,
        "Count steps, the allocations of one thread, or reachable objects (ObjectGraph). Or use OwnProcess, in tier Ci or Full.");

    [Theory]
    [InlineData("TimeSpan cpu = Process.GetCurrentProcess().TotalProcessorTime;", true)]
    [InlineData("TimeSpan cpu = Environment.CpuUsage.UserTime;", true)]
    [InlineData("long live = GC.GetTotalMemory(forceFullCollection: true);", true)]
    [InlineData("long allocated = GC.GetTotalAllocatedBytes(precise: true);", true)]
    [InlineData("long heap = GC.GetGCMemoryInfo().HeapSizeBytes;", true)]
    [InlineData("long resident = Environment.WorkingSet;", true)]
    [InlineData("IHeap heap = new RuntimeHeap();", true)]
    [InlineData("int collections = GC.CollectionCount(2);", true)]
    [InlineData("int threads = self.Threads.Count;", true)]
    [InlineData("int threads = Directory.GetDirectories(\"/proc/self/task\").Length;", true)]
    [InlineData("int threads = ThreadPool.ThreadCount;", true)]
    [InlineData("bool isIdle = ThreadPool.PendingWorkItemCount == 0;", true)]
    [InlineData("ThreadPool.GetAvailableThreads(out int free, out _);", true)]
    [InlineData("long allocated = GC.GetAllocatedBytesForCurrentThread();", false)]
    [InlineData("GC.Collect(); Assert.False(weak.IsAlive);", false)]
    [InlineData("ThreadPool.QueueUserWorkItem(Work);", false)]
    [InlineData("/* Unlike GC.GetTotalMemory, it is exact. */", false)]
    public void Only_figures_of_the_whole_process_are_found(string code, bool isFound) =>
        Assert.Equal(isFound, Find(new TestSource("A.cs", $"class A {{ void M() {{ {code} }} }}")).Any());

    [Theory]
    [InlineData("class A { [Fact] long M() => @; }", true)]
    [InlineData("class A { [CiTier] void Other() { } [Fact] long M() => @; }", true)]
    [InlineData("class A { [Fact] [CiTier] long M() => @; }", false)]
    [InlineData("class A { [Fact, FullTier(Part.Size)] long M() => @; }", false)]
    [InlineData("[CiTier] class A { class B { long M() => @; } }", false)]
    public void A_tier_on_the_method_or_its_class_exempts_it(string code, bool isFound) =>
        Assert.Equal(isFound, Find(new TestSource("A.cs", code.Replace("@", "GC.GetTotalMemory(true)", StringComparison.Ordinal))).Any());

    [Fact]
    public void An_exception_covers_only_its_file_and_must_be_needed()
    {
        SourcePlace[] places = [new("A.cs", 1, "a")];

        Assert.Null(FailureWith("A.cs"));
        Assert.StartsWith("advice\ntests/K8sConsul.A.cs:1: a", FailureWith("B.cs"));
        Assert.EndsWith("no longer needed:\nB.cs", FailureWith("A.cs", "B.cs"));

        string? FailureWith(params string[] files) => Record.Exception(
            () => TestSource.AssertOnlyExceptions(places, files.ToDictionary(file => file, _ => "reason"), "advice"))?.Message;
    }

    private static IEnumerable<SourcePlace> Find(TestSource source) => source.FindInFirstTier(ProcessFigure());

    [GeneratedRegex(
        """
        \.(Total|User|Privileged)ProcessorTime\b | \bEnvironment\.CpuUsage\b
        | \bGC\.(GetTotalMemory|GetTotalAllocatedBytes|GetGCMemoryInfo|CollectionCount|GetTotalPauseDuration)\b
        | \bEnvironment\.WorkingSet\b | \.(Peak)?WorkingSet64\b | \.PrivateMemorySize64\b | \bnew\sRuntimeHeap\(
        | \.Threads\.Count\b | /proc/self/(task|statm?|smaps\w*)\b
        | \bThreadPool\.(ThreadCount|(Pending|Completed)WorkItemCount|GetAvailableThreads|Set(Min|Max)Threads)\b
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant)]
    private static partial Regex ProcessFigure();
}
