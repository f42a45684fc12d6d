using System.Text.RegularExpressions;

namespace K8sConsul.Tidy.Tests;

/// <summary>
/// A task that nobody awaits while it runs can fail silently. Loops therefore run under a <c>LoopOwner</c>, and each file of the program
/// <c>consul</c> that starts a task in another way is listed here under its reason.
/// </summary>
public sealed partial class BackgroundTaskTests
{
    private static readonly string[] _folders =
        ["agent/K8sConsul.Agent", "agent/K8sConsul.Server", "agent/K8sConsul.Proxy", "agent/K8sConsul.Cli", "agent/Templates"];

    private static readonly string[] _allowed =
    [
        // The task runs a loop of the owner, or the owner watches for its end.
        "Handover", "Listener", "PortableUdpListener", "TcpListenerLoop",

        // Any failure ends the process. These drive Raft and gossip.
        "GossipPool", "GossipPool.Loop", "GossipPool.Streams", "RaftHost", "RaftHost.Loop", "RaftHost.Snapshots", "RaftHost.Space",

        // The task serves one connection, call or item, and handles its own failures.
        "AuditLog", "CheckScheduler", "CheckScheduler.Running", "ConnectionPool", "DirectCallHandler", "FrameWriter",
        "Http1ClientConnection", "Http2ServerConnection", "JobRunner", "LeafCache", "OutputQueue", "RaftTransport",
        "ReadBatcher", "RequestCopies", "SpawnedProcess", "SubscriptionSender", "TunnelPool", "UdpListener",

        // The task is one step of work, and not a loop. Whoever needs its result next gets its failure, or starts it again.
        "AclCache", "CertificateStore", "ChildProcess", "DataGauge", "Departure", "Departure.Drain", "GossipPool.Commands", "InputBuffer",
        "ListenerSet", "LocalRegistry.Disk", "MemoryPressure", "OutageReadiness", "PeerServer", "RecentClocks", "RuleFindings",
        "SharedBody", "TemplateRun", "TrackedToken",

        // A command waits for the task. If the renewal of a session ends, the lock is given up.
        "AgentRun", "DebugCollector", "KeptSession",
    ];

    [Fact]
    public void Only_the_listed_files_start_a_task_without_an_owner()
    {
        string[] users =
        [
            .. from file in Repository.Files("*.cs", _folders)
               where File.ReadLines(file).Any(static line => Start().IsMatch(line) && !Harmless().IsMatch(line))
               select Path.GetFileNameWithoutExtension(file),
        ];
        string[] added = [.. users.Except(_allowed)];
        string[] unused = [.. _allowed.Except(users)];
        Assert.True(added.Length == 0, $"Run the work under a LoopOwner, or list the file under its reason:\n{string.Join('\n', added)}");
        Assert.True(unused.Length == 0, $"These exceptions are no longer needed:\n{string.Join('\n', unused)}");
    }

    /// <summary>A task that is started on the pool, discarded, or kept in a field or a collection.</summary>
    [GeneratedRegex(
        @"Task\.Run\(|\b_\w* (\?\?)?= [\w.?]*Async\(|\.Add\([\w.]*Async\(", RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant)]
    private static partial Regex Start();

    [GeneratedRegex(@"\bawait\b|[lL]oops\.RunAsync\(|\.CancelAsync\(\)|^\s*//", RegexOptions.CultureInvariant)]
    private static partial Regex Harmless();
}
