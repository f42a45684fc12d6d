using System.Text.RegularExpressions;

namespace K8sConsul.Tidy.Tests;

/// <summary>A program has one clock, which its entry point passes on. So a test can run any part of it on a manual clock.</summary>
public sealed partial class SystemClockTests
{
    /// <summary>A file is listed once for each line that names the system's clock.</summary>
    private static readonly string[] _mayUseSystemClock =
    [
        // The entry points of the programs, and of the client libraries.
        "agent/K8sConsul.Cli/Terminal.cs",
        "operator/K8sConsul.Operator/Program.cs",
        "registrator/K8sConsul.Registrator/EntryPoint.cs",
        "registrator/K8sConsul.Registrator/EntryPoint.cs",
        "agent/Clients/K8sConsul.Extensions/Configuration/ConsulConfigurationSource.cs",
        "agent/Clients/K8sConsul.Extensions/ConsulServiceCollectionExtensions.cs",

        // They poll for the exit of a child process.
        "agent/K8sConsul.Agent/Checks/Probes/SpawnedProcess.cs",
        "agent/Shared/K8sConsul.Platform/Posix/OrphanReaper.cs",
        "agent/Shared/K8sConsul.Platform/Posix/SpawnedProgram.cs",

        // They poll the process's memory limit and heap, and for the end of a garbage collection.
        "agent/K8sConsul.Cli/Commands/Agent/AgentRun.cs",
        "agent/K8sConsul.Server/Api/Memory/RuntimeHeap.cs",

        // At exit, they wait until the log is written and the sockets are closed.
        "agent/Shared/K8sConsul.Telemetry/Logging/LogHub.cs",
        "agent/Shared/K8sConsul.Telemetry/Logging/LogHub.cs",
        "agent/Shared/K8sConsul.Telemetry/Logging/LogQueue.cs",
        "agent/Shared/K8sConsul.Telemetry/Logging/LogQueue.cs",
        "agent/Shared/K8sConsul.Telemetry/Listening/KestrelShutdown.cs",

        // It waits for the kernel to connect to one address before it also tries the next.
        "agent/Shared/K8sConsul.Contracts/Client/Dialing/Dialer.cs",

        // It explains a result of the system's certificate verification, which uses the system's clock.
        "agent/Shared/K8sConsul.Contracts/Client/Trust/ChainErrors.cs",

        // It reports the uptime of the machine.
        "agent/K8sConsul.Agent/Telemetry/HostInformation.cs",
    ];

    [Fact]
    public void Only_entry_points_and_waits_for_the_operating_system_name_the_system_clock() =>
        SourceRulesTests.AssertOnlyIn(_mayUseSystemClock, SystemClock(), "Use the TimeProvider of the caller.");

    [Fact]
    public void No_library_runs_a_timer_for_the_product() => SourceRulesTests.AssertOnlyIn(
        [], LibraryTimer(), "These take no TimeProvider. Use GrpcDeadline, RateLimiter or TimeProvider.CreateTimer.");

    /// <summary>This timeout of .NET takes no clock, but only it also covers the handler's TLS handshake.</summary>
    [Fact]
    public void Only_the_shared_HTTP_handlers_have_a_connect_timeout() => Assert.Equal(
        ["HandlerTransport", "Connector", "KubeConnection"],
        from file in Repository.Files("*.cs", SourceRulesTests.Product)
        where HandlerTimeout().IsMatch(File.ReadAllText(file))
        select Path.GetFileNameWithoutExtension(file));

    [Fact]
    public void Only_a_token_source_with_a_clock_is_cancelled_after_a_time()
    {
        // Each of these files creates its source with a TimeProvider.
        string[] allowed =
        [
            "agent/K8sConsul.Agent/Http/RequestDeadlines.cs",
            "agent/K8sConsul.Agent/Local/LocalRegistry.Disk.cs",
            "agent/K8sConsul.Agent/Views/ViewStream.cs",
            "agent/K8sConsul.Server/Rpc/RaftTransport.cs",
            "agent/Shared/K8sConsul.Timing/Deadline.cs",
            "registrator/K8sConsul.Registrator/Commands/PodCommand.cs",
            "registrator/K8sConsul.Registrator/Reconciliation/StandIn.cs",
            "registrator/K8sConsul.Registrator/Sync/ReloadableClient.cs",
        ];
        SourceRulesTests.AssertOnlyIn(allowed, CancelAfter(), "Use Deadline. A linked or plain token source has the system's clock.");
    }

    [Fact]
    public void Only_threads_that_wait_for_the_operating_system_block_for_a_time()
    {
        string[] allowed =
        [
            // They repeat a system call that has failed for lack of disk space or memory.
            "agent/Cores/K8sConsul.Storage/Log/WriteAheadLog.Flusher.cs",
            "agent/K8sConsul.Agent/Dns/BatchedUdpListener.cs",

            // At exit, it waits until the log is written.
            "agent/Shared/K8sConsul.Telemetry/Logging/LogQueue.cs",

            // An idle thread ends.
            "agent/Shared/K8sConsul.Timing/LongWork.cs",
        ];
        SourceRulesTests.AssertOnlyIn(allowed, TimedBlock(), "Await a task with a TimeProvider.");
    }

    [Fact]
    public void Every_delay_and_timeout_has_a_clock()
    {
        string[] found =
        [
            .. from file in Repository.Files("*.cs", SourceRulesTests.Product)
               from call in WaitsWithoutClock(File.ReadAllText(file))
               select $"{Repository.Relative(file)}: {call}",
        ];
        Assert.True(found.Length == 0, $"Pass the TimeProvider:\n{string.Join('\n', found)}");
    }

    [Theory]
    [InlineData("await Task.Delay(Pause(failures, time), stop);", true)]
    [InlineData("await Task.Delay(\n    interval,\n    cancellationToken);", true)]
    [InlineData("using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(1));", true)]
    [InlineData("using CancellationTokenSource limit = new(StopTimeout);", true)]
    [InlineData("using PeriodicTimer timer = new(Period);", true)]
    [InlineData("await task.WaitAsync(_timeout, cancellationToken);", true)]
    [InlineData("await Task.Delay(Pause(failures, 2), agent.Time, stop);", false)]
    [InlineData("await Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken);", false)]
    [InlineData("private readonly CancellationTokenSource _stop = new();", false)]
    [InlineData("await task.WaitAsync(timeout, Terminal.Clock, cancellationToken);", false)]
    [InlineData("await task.WaitAsync(timeout.Token);", false)]
    [InlineData("await FirstTask.WaitAsync([signal, timeout], CancellationToken.None);", false)]
    public void A_wait_without_a_clock_is_recognized(string code, bool isFound) => Assert.Equal(isFound, WaitsWithoutClock(code).Any());

    private static IEnumerable<string> WaitsWithoutClock(string code)
    {
        foreach (Match call in Wait().Matches(code))
        {
            string[] arguments = [.. call.Groups["argument"].Captures.Select(static argument => argument.Value.Trim())];

            // Many types have a method WaitAsync, so only the name of its first argument tells whether that is a timeout.
            bool hasDuration = call.Groups["method"].Success
                ? Duration().IsMatch(arguments[0])
                : arguments[0] is not ("" or "Timeout.InfiniteTimeSpan");
            if (hasDuration && !arguments.Skip(1).Any(Clock().IsMatch))
            {
                yield return call.Value;
            }
        }
    }

    [GeneratedRegex(
        @"TimeProvider\.System|DateTime(Offset)?\.(UtcNow|Now|Today)\b|Environment\.TickCount|\bStopwatch\b",
        RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant)]
    private static partial Regex SystemClock();

    [GeneratedRegex(
        @"[(,]\s*deadline: |\.WithDeadline\(|\b(TokenBucket|FixedWindow|SlidingWindow)RateLimiter\b|new Timer\(|\bTimer\?? \w+ = new\(",
        RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant)]
    private static partial Regex LibraryTimer();

    [GeneratedRegex(
        @"new SocketsHttpHandler\s*\{[^}]*\bConnectTimeout = (?!Timeout\.Inf)|[hH]andler\.ConnectTimeout = ",
        RegexOptions.CultureInvariant)]
    private static partial Regex HandlerTimeout();

    [GeneratedRegex(@"\.CancelAfter\(", RegexOptions.CultureInvariant)]
    private static partial Regex CancelAfter();

    [GeneratedRegex(@"\.WaitOne\([^)]|Monitor\.Wait\(\w+, ", RegexOptions.CultureInvariant)]
    private static partial Regex TimedBlock();

    /// <summary>A call with its arguments. The group "depth" counts the open brackets within an argument.</summary>
    [GeneratedRegex(
        @"(Task\.Delay|\b(CancellationTokenSource|PeriodicTimer)(\?? \w+ = new)?|(?<method>\.WaitAsync))\("
            + @"((?<argument>(?>([^()\[\],]|(?<depth>[(\[])|(?<-depth>[)\]])|(?(depth),|(?!)))*)),)*"
            + @"(?<argument>(?>([^()\[\],]|(?<depth>[(\[])|(?<-depth>[)\]])|(?(depth),|(?!)))*))\)",
        RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant)]
    private static partial Regex Wait();

    [GeneratedRegex(
        @"^TimeSpan\.|^[\w.]*(timeout|time|interval|delay|pause|period|grace|within|max|left|limit|wait)$",
        RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Duration();

    [GeneratedRegex(
        @"^[\w.]*(time|clock)$|^TimeProvider\.System$",
        RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Clock();
}
