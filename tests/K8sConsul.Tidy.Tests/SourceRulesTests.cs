using System.Text.RegularExpressions;

namespace K8sConsul.Tidy.Tests;

/// <summary>House rules that no compiler checks.</summary>
public sealed partial class SourceRulesTests
{
    internal static readonly string[] Product = ["agent", "operator", "registrator"];

    /// <summary>A file is listed once for each line that blocks.</summary>
    private static readonly string[] MayBlock =
    [
        // Commands and their completions are synchronous. They block the main thread, which has nothing else to do.
        "agent/K8sConsul.Cli/Commands/Agent/AgentCommand.cs",
        "agent/K8sConsul.Cli/Commands/Cni/CniProgram.cs",
        "agent/K8sConsul.Cli/Commands/Cni/InstallCommand.cs",
        "agent/K8sConsul.Cli/Commands/Cni/RunCommand.cs",
        "agent/K8sConsul.Cli/Commands/Cni/WaitCommand.cs",
        "agent/K8sConsul.Cli/Commands/Debugging/DebugCommand.cs",
        "agent/K8sConsul.Cli/Commands/Cluster/ClusterRemoveCommand.cs",
        "agent/K8sConsul.Cli/Commands/Cluster/EnrolmentCommand.cs",
        "agent/K8sConsul.Cli/Commands/Development/DevCommand.cs",
        "agent/K8sConsul.Cli/Commands/Kv/Sync/SyncCommand.Attempts.cs",
        "agent/K8sConsul.Cli/Commands/Locks/LockCommand.cs",
        "agent/K8sConsul.Cli/Commands/LoginCommand.cs",
        "agent/K8sConsul.Cli/Commands/Migration/MigrateSwitchCommand.Hold.cs",
        "agent/K8sConsul.Cli/Commands/Migration/StateArchive.cs",
        "agent/K8sConsul.Cli/Commands/Operator/RaftListPeersCommand.cs",
        "agent/K8sConsul.Cli/Commands/Operator/Recovery/OfflineRaftCommand.cs",
        "agent/K8sConsul.Cli/Commands/Proxy/ProxyRunner.cs",
        "agent/K8sConsul.Cli/Commands/Proxy/ProxyExplainCommand.cs",
        "agent/K8sConsul.Cli/Commands/Proxy/ProxyStatusCommand.cs",
        "agent/K8sConsul.Cli/Commands/Proxy/RedirectTrafficCommand.cs",
        "agent/K8sConsul.Cli/Commands/RemoteJobs/ExecCommand.cs",
        "agent/K8sConsul.Cli/Commands/Status/StatusCommand.cs",
        "agent/K8sConsul.Cli/Commands/Template/TemplateCommand.cs",
        "agent/K8sConsul.Cli/Commands/TroubleshootPortsCommand.cs",
        "agent/K8sConsul.Cli/Commands/Watches/WatchCommand.cs",
        "agent/K8sConsul.Cli/Completion/LiveNames.cs",
        "agent/K8sConsul.Cli/Hints/AclProbe.cs",

        // This is the last message of a process, and the wait has a timeout.
        "agent/K8sConsul.Cli/Command.cs",

        // IConfigurationProvider.Load is synchronous.
        "agent/Clients/K8sConsul.Extensions/Configuration/ConsulConfigurationProvider.cs",

        // Both tasks have completed.
        "agent/K8sConsul.Server/Subscriptions/TrackedToken.cs",
        "agent/K8sConsul.Server/Subscriptions/TrackedToken.cs",

        // The log is applied synchronously, and waits here only while the heap is nearly full.
        "agent/K8sConsul.Server/Consensus/RaftHost.Memory.cs",

        // A template is executed synchronously.
        "agent/Templates/K8sConsul.TemplateRunner/Language/MachineFunctions.cs",
    ];

    [Fact]
    public void Nothing_in_the_product_blocks_on_a_task_or_sleeps() => AssertOnlyIn(MayBlock, Blocking(), "Await the task.");

    [Fact]
    public void Only_FirstTask_waits_for_the_first_of_several_tasks()
    {
        const string FirstTask = "agent/Shared/K8sConsul.Timing/FirstTask.cs";

        // Its probes end within their timeout, also if it stops reading their results.
        const string Probes = "agent/K8sConsul.Agent/Membership/ForeignServers.cs";
        AssertOnlyIn([FirstTask, FirstTask, Probes], WhenAny(), "Use FirstTask.WaitAsync, which leaves nothing behind when it ends.");
    }

    [Fact]
    public void Only_NameResolver_and_Dialer_resolve_names() => AssertOnlyIn(
        ["agent/Shared/K8sConsul.Contracts/Client/Dialing/NameResolver.cs"],
        Resolving(),
        "Use NameResolver or Dialer. .NET's own lookups block a thread of the pool, and give the first address the whole timeout.");

    [Fact]
    public void Every_HTTP_handler_has_a_ConnectCallback() => Assert.Empty(
        from file in Repository.Files("*.cs", Product)
        let text = File.ReadAllText(file)
        where NewHandler().IsMatch(text) && !text.Contains("ConnectCallback =", StringComparison.Ordinal)
        select Repository.Relative(file));

    [Fact]
    public void A_wait_for_the_first_task_is_not_abandoned()
    {
        string[] allowed =
        [
            // The end of the round ends one task of each wait.
            "agent/K8sConsul.Server/Replicas/HashCollector.cs",

            // It is awaited two lines later.
            "agent/K8sConsul.Server/Sessions/SessionTimers.cs",

            // It has a timeout.
            "agent/K8sConsul.Server/Subscriptions/TrackedToken.cs",

            // There is one for each informer, on that informer's own tasks.
            "operator/K8sConsul.Operator/ConfigEntries/OptionalInformer.cs",
        ];
        AssertOnlyIn(allowed, AbandonedWait(), "Pass the timeout and the token to FirstTask.WaitAsync, and await it directly.");
    }

    [Fact]
    public void A_linked_token_source_is_disposed()
    {
        string[] allowed =
        [
            // Each is disposed when its owner ends: a cache entry, a term, and a call.
            "agent/K8sConsul.Agent/Caching/CacheEntry.cs",
            "agent/K8sConsul.Server/Leader/LeaderLoop.cs",
            "agent/K8sConsul.Server/RpcServer/DirectCalls.cs",
        ];
        AssertOnlyIn(allowed, LinkWithoutUsing(), "Declare it with using. Until it is disposed, it is registered on the outer token.");
    }

    [Fact]
    public void Nothing_is_left_for_later()
    {
        List<string> found = [];
        foreach (string file in Repository.Files("*.cs", Product))
        {
            int number = 0;
            foreach (string line in File.ReadLines(file))
            {
                number++;
                if (Unfinished().IsMatch(line))
                {
                    found.Add($"{Repository.Relative(file)}:{number}: {line.Trim()}");
                }
            }
        }

        Assert.True(found.Count == 0, string.Join('\n', found));
    }

    [Fact]
    public void Every_test_project_is_in_the_solution()
    {
        string solution = File.ReadAllText(Path.Combine(Repository.Root, "K8sConsul.sln"));
        foreach (string project in Repository.Files("*.csproj", "agent", "operator", "registrator", "tests"))
        {
            Assert.Contains(Path.GetFileName(project), solution, StringComparison.Ordinal);
        }
    }

    /// <param name="allowed">Each file, once for each of its lines that may match. An entry without such a line fails too.</param>
    internal static void AssertOnlyIn(string[] allowed, Regex pattern, string advice)
    {
        List<string> unused = [.. allowed];
        List<string> found = [];
        foreach (string file in Repository.Files("*.cs", Product))
        {
            string path = Repository.Relative(file).Replace('\\', '/');
            int number = 0;
            foreach (string line in File.ReadLines(file))
            {
                number++;
                if (pattern.IsMatch(line) && !line.TrimStart().StartsWith("//", StringComparison.Ordinal) && !unused.Remove(path))
                {
                    found.Add($"{path}:{number}: {line.Trim()}");
                }
            }
        }

        Assert.True(found.Count == 0, $"{advice}\n{string.Join('\n', found)}");
        Assert.True(unused.Count == 0, $"These exceptions are no longer needed:\n{string.Join('\n', unused)}");
    }

    [GeneratedRegex(
        @"\.Wait\(\)|\.GetAwaiter\(\)\.GetResult\(\)|Task\.Wait(Any|All)\(|Thread\.Sleep|async void",
        RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant)]
    private static partial Regex Blocking();

    /// <summary>A socket without an address family is the one that connects to a name.</summary>
    [GeneratedRegex(
        @"\bDns\.(Begin)?(GetHost(Addresses|Entry|ByName)|Resolve)|\bTcpClient\b|\bHttpClientHandler\b|new HttpClient(\(\)| \{)"
            + @"|new Socket\((SocketType\.|type, protocol\))",
        RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant)]
    private static partial Regex Resolving();

    [GeneratedRegex(@"new SocketsHttpHandler|SocketsHttpHandler \w+ = new", RegexOptions.CultureInvariant)]
    private static partial Regex NewHandler();

    [GeneratedRegex(@"\bWhenAny\b|\bWhenEach\b", RegexOptions.CultureInvariant)]
    private static partial Regex WhenAny();

    /// <summary>A call that is not awaited at once, or that has another wait or a delay in it or around it.</summary>
    [GeneratedRegex(
        @"(?<!await )FirstTask\.WaitAsync\(|FirstTask\.WaitAsync\(.*(\.WaitAsync|Task\.Delay)\(",
        RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant)]
    private static partial Regex AbandonedWait();

    [GeneratedRegex(@"^(?!\s*using ).*CreateLinkedTokenSource\(", RegexOptions.CultureInvariant)]
    private static partial Regex LinkWithoutUsing();

    [GeneratedRegex(@"NotImplementedException|\bTODO\b|\bFIXME\b|\bHACK\b", RegexOptions.CultureInvariant)]
    private static partial Regex Unfinished();
}
