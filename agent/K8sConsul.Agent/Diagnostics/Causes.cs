using K8sConsul.Agent.Diagnostics.Checks;
using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Diagnostics;

/// <summary>Finds which problems are only effects of others, so that one cause is one problem, and two causes are two.</summary>
/// <remarks>A rule needs evidence: the same node or service, or an error that fits. Without any, a problem stands alone.</remarks>
internal static class Causes
{
    /// <summary>A shorter error may be the same by chance.</summary>
    private const int SameErrorLengthMin = 16;

    private static readonly string[] _outages = ["no-leader", "no-server", "cannot-join", "migration-source"];

    private static readonly string[] _diskWork =
        [.. Names(JobKinds.RaftLog, JobKinds.Snapshot, JobKinds.Disk, JobKinds.DataDirectory, JobKinds.LeaderDuty), "server-behind"];

    private static readonly string[] _registrationWork = [JobKinds.Report.Name, FindingNames.Silent, "agent-unregistered", "sync-denied"];

    /// <summary>Each stage of issuing a certificate fails when an earlier one does.</summary>
    private static readonly string[] _issuing =
        ["vault", .. Names(JobKinds.CaUpkeep, JobKinds.CaSigning, JobKinds.Leaf, JobKinds.ProxyCertificate, JobKinds.ProxyReady)];

    /// <summary>Each says whether the first problem explains the second.</summary>
    private static readonly Func<Problem, Problem, bool>[] _rules =
    [
        Outage, ExpiredCertificate, OwnCertificate, BlockedDisk, FullMemory, NoDescriptors, CutOffAgent, DeniedCertificate, RefusedMember,
        Isolation, NoAcls, AgentToken, ServiceToken, UnknownProxy, DeniedService, NoConnections, TakenNodeId, SameDuplicate, LostNode,
        UnwellServer, FailingService, StoppedProxy, Issuing, LostDatacenter, WrongClock, SameError,
    ];

    /// <param name="problems">In the order in which they are shown. An earlier one is preferred as a cause.</param>
    /// <returns>Those that no other explains, each with its direct and indirect effects.</returns>
    public static List<Problem> Group(IReadOnlyList<Problem> problems)
    {
        int[] causeOf = [.. Enumerable.Range(0, problems.Count)];
        for (int effect = problems.Count - 1; effect >= 0; effect--)
        {
            // Two problems may explain each other. Beginning with the last makes the earlier one the cause.
            causeOf[effect] = Enumerable.Range(0, problems.Count)
                .FirstOrDefault(cause => RootOf(cause) != effect && Explains(problems[cause], problems[effect]), effect);
        }

        ILookup<int, int> members = Enumerable.Range(0, problems.Count).ToLookup(RootOf);
        return
        [
            .. members.Select(group =>
                problems[group.Key] with { Effects = [.. group.Where(one => one != group.Key).Select(one => problems[one])] }),
        ];

        int RootOf(int position) => causeOf[position] == position ? position : RootOf(causeOf[position]);
    }

    private static bool Explains(Problem cause, Problem effect) =>
        cause.Severity >= Severity.Degraded && Array.Exists(_rules, rule => rule(cause, effect));

    private static bool Outage(Problem cause, Problem effect) =>
        cause.Severity == Severity.Down && Is(cause, _outages) && WaitsForServers(effect);

    private static bool ExpiredCertificate(Problem cause, Problem effect) =>
        cause is { Part: "certificates", IsRootCause: true }
        && (effect.Error == ErrorKind.ExpiredCertificate || (effect.Kind == JobKinds.TlsFiles.Name && IsAtSameNodes(cause, effect)))
        && effect.Part is not ("mesh" or "gateways" or "peerings");

    /// <summary>The servers close the connections of such an agent without saying why.</summary>
    private static bool OwnCertificate(Problem cause, Problem effect) =>
        (cause is { Part: "certificates", IsRootCause: true }
            || (Is(cause, JobKinds.TlsFiles.Name) && cause.Error == ErrorKind.Certificate))
        && Is(effect, "no-leader", "server-silent", JobKinds.Rpc.Name)
        && effect.Error is not (ErrorKind.Refused or ErrorKind.Timeout)
        && IsAtSameNodes(cause, effect);

    private static bool BlockedDisk(Problem cause, Problem effect)
    {
        bool isOfServer = Is(cause, "disk-full", "disk-stalled");
        if (isOfServer && cause.Severity == Severity.Down && (WaitsForServers(effect) || effect.Kind == "no-leader"))
        {
            return true;
        }

        if (isOfServer && (effect.Error == ErrorKind.ServerDiskFull || Is(effect, Names(JobKinds.Commit, JobKinds.Read))))
        {
            return effect.Part != "disk" || IsAtSameNodes(cause, effect);
        }

        bool isOfDisk = isOfServer || Is(cause, Names(JobKinds.DataDirectory, JobKinds.RaftLog));
        bool needsDisk = Is(effect, _diskWork) || Is(effect, JobKinds.Commit.Name)
            || effect.Error is ErrorKind.DiskFull or ErrorKind.ServerDiskFull or ErrorKind.ReadOnlyDisk;
        return isOfDisk && needsDisk && IsAtSameNodes(cause, effect);
    }

    private static bool FullMemory(Problem cause, Problem effect)
    {
        if (Is(cause, JobKinds.HeapFull.Name) && IsAtSameNodes(cause, effect))
        {
            return effect.Error == ErrorKind.Memory || Is(effect, JobKinds.MemoryPressure.Name);
        }

        return Is(cause, "memory-limit") && effect.Error == ErrorKind.Memory;
    }

    /// <summary>A configuration that cannot be opened is reported without its error.</summary>
    private static bool NoDescriptors(Problem cause, Problem effect) =>
        cause.Error == ErrorKind.OpenFiles
        && !Is(cause, JobKinds.TlsFiles.Name)
        && (effect.Error == ErrorKind.OpenFiles || Is(effect, JobKinds.Configuration.Name))
        && IsAtSameNodes(cause, effect);

    private static bool CutOffAgent(Problem cause, Problem effect) =>
        Is(cause, Names(JobKinds.Rpc, JobKinds.AgentCertificate)) && WaitsForServers(effect) && IsAtSameNodes(cause, effect);

    /// <summary>The denial shows that a server has answered. An agent calls none until it has its certificate.</summary>
    private static bool DeniedCertificate(Problem cause, Problem effect) =>
        Is(cause, JobKinds.AgentCertificate.Name)
        && cause.Error == ErrorKind.Denied
        && Is(effect, "no-server")
        && IsAtSameNodes(cause, effect);

    private static bool RefusedMember(Problem cause, Problem effect) =>
        Is(cause, JobKinds.Rejoin.Name) && Is(effect, "agent-failed", "server-silent") && Covers([.. WordsOf(cause)], effect.Nodes);

    /// <summary>A server that is cut off takes all other members for failed. No server can be removed without a leader.</summary>
    private static bool Isolation(Problem cause, Problem effect) =>
        Is(effect, "agent-failed") && (cause.MayBeCutOff || (Is(cause, "no-leader") && effect.IsOfServers));

    private static bool NoAcls(Problem cause, Problem effect) =>
        Is(cause, DefaultPolicyProblems.Kind)
        && effect.Part == "agents"
        && Is(effect, FindingNames.Silent, JobKinds.Report.Name)
        && IsAtSameNodes(cause, effect);

    private static bool AgentToken(Problem cause, Problem effect)
    {
        if (!IsAtSameNodes(cause, effect) || effect.Part is not ("agents" or "dns"))
        {
            return false;
        }

        if (Is(cause, JobKinds.Token.Name))
        {
            return effect.Error == ErrorKind.Denied && Is(effect, Names(JobKinds.Dns, JobKinds.Views, JobKinds.Watch));
        }

        bool isAgentToken = cause.Error == ErrorKind.Denied && Is(cause, JobKinds.Sync.Name, JobKinds.Report.Name);
        bool needsToken = Is(effect, _registrationWork) || (effect.Error == ErrorKind.Denied && Is(effect, JobKinds.LoggedError.Name));

        // At another agent, only the silence is seen.
        return (isAgentToken && needsToken) || (cause is { Kind: FindingNames.Silent, Part: "agents" } && Is(effect, "agent-unregistered"));
    }

    /// <summary>A proxy usually has the token with which its service was registered.</summary>
    private static bool ServiceToken(Problem cause, Problem effect) =>
        cause.Error == ErrorKind.RegistrationDenied
        && effect.Part == "mesh"
        && (Is(effect, FindingNames.Silent) || effect.Error == ErrorKind.Denied)
        && IsAtSameNodes(cause, effect)
        && effect.FailingServices.Count > 0
        && effect.FailingServices.All(proxy => Mentions(cause, ServiceCheck.ServedBy(proxy)));

    /// <summary>The leader cannot name a proxy whose registration is denied, and lists those of all nodes in one finding.</summary>
    private static bool UnknownProxy(Problem cause, Problem effect) =>
        cause.Error == ErrorKind.RegistrationDenied
        && effect is { Part: "mesh", Kind: FindingNames.Silent }
        && effect.FailingServices.Contains(string.Empty, StringComparer.Ordinal)
        && effect.FailingServices.All(proxy => proxy.Length == 0 || Mentions(cause, ServiceCheck.ServedBy(proxy)))
        && Covers(effect.Nodes, cause.Nodes);

    private static bool DeniedService(Problem cause, Problem effect) =>
        cause.Error == ErrorKind.RegistrationDenied
        && effect.Error == ErrorKind.NoSuchService
        && effect.NeededServices.Count > 0
        && effect.NeededServices.All(service => Mentions(cause, service));

    /// <summary>All programs of a machine share the limit, because they connect from its loopback address.</summary>
    private static bool NoConnections(Problem cause, Problem effect) =>
        cause.Error == ErrorKind.ConnectionLimit
        && effect.Part is "mesh" or "gateways"
        && Is(effect, FindingNames.Silent)
        && IsAtSameNodes(cause, effect);

    private static bool TakenNodeId(Problem cause, Problem effect) =>
        Is(cause, "node-id-taken", JobKinds.DuplicateAgent.Name)
        && (Is(effect, _registrationWork) || Is(effect, JobKinds.Sync.Name, JobKinds.DuplicateAgent.Name))
        && (IsAtSameNodes(cause, effect) || Is(effect, JobKinds.DuplicateAgent.Name))
        && cause.Kind != effect.Kind;

    /// <summary>Each of the two agents takes the other for the copy, so their errors have the same words in another order.</summary>
    private static bool SameDuplicate(Problem cause, Problem effect) =>
        Is(cause, JobKinds.DuplicateAgent.Name) && cause.Kind == effect.Kind && WordsOf(cause).SetEquals(WordsOf(effect));

    /// <summary>The leader keeps the last report of such a node for a while, and its services count as critical.</summary>
    private static bool LostNode(Problem cause, Problem effect) =>
        Is(cause, "agent-failed", "server-silent")
        && (Is(effect, FindingNames.Silent, "service-down", JobKinds.GossipUdp.Name)
            || (effect.Part == "agents" && WaitsForServers(effect)))
        && IsAtSameNodes(cause, effect);

    /// <summary>Requests have failed until an election, or until their agents chose another server. Such a finding is a notice.</summary>
    private static bool UnwellServer(Problem cause, Problem effect)
    {
        if (effect.Severity != Severity.Notice || !Is(cause, "server-silent", "server-behind"))
        {
            return false;
        }

        if (Is(effect, JobKinds.Rpc.Name))
        {
            return cause.Nodes.Any(server => Mentions(effect, server));
        }

        return Is(effect, Names(JobKinds.Commit, JobKinds.Read))
            && effect.Error is ErrorKind.Other or ErrorKind.NoLeader or ErrorKind.Timeout
            && (Is(cause, "server-silent") || IsAtSameNodes(cause, effect));
    }

    /// <summary>The catalog may not know yet that the instances behind such a proxy cannot be called.</summary>
    private static bool StoppedProxy(Problem cause, Problem effect) =>
        Is(cause, FindingNames.Silent)
        && Is(effect, Names(JobKinds.Upstream, JobKinds.Ejection))
        && effect.Error is ErrorKind.Refused or ErrorKind.Timeout
        && Covers([.. cause.FailingServices.Select(ServiceCheck.ServedBy)], effect.NeededServices);

    /// <summary>Two proxies of one service that fail at the same job with different errors do not explain each other.</summary>
    private static bool FailingService(Problem cause, Problem effect) =>
        (cause.Kind != effect.Kind || JobKinds.Find(cause.Kind) is null) && Covers(cause.FailingServices, effect.NeededServices);

    private static bool Issuing(Problem cause, Problem effect)
    {
        int causeStage = Array.IndexOf(_issuing, cause.Kind);
        bool isOfCa = Is(cause, "vault", JobKinds.CaUpkeep.Name, JobKinds.CaSigning.Name);
        return causeStage >= 0
            && Array.IndexOf(_issuing, effect.Kind) > causeStage
            && !Is(cause, JobKinds.ProxyCertificate.Name)
            && (isOfCa ? effect.Error != ErrorKind.Denied && IsAboutCertificate(effect) : IsAtSameNodes(cause, effect));
    }

    /// <summary>A proxy has other reasons not to be ready.</summary>
    private static bool IsAboutCertificate(Problem problem) =>
        !Is(problem, JobKinds.ProxyReady.Name) || problem.Cause.Contains("certificate", StringComparison.OrdinalIgnoreCase);

    private static bool LostDatacenter(Problem cause, Problem effect) =>
        Is(cause, JobKinds.DatacenterDown.Name)
        && Is(effect, JobKinds.Datacenter.Name, "replication-failing")
        && effect.Error != ErrorKind.Denied;

    private static bool WrongClock(Problem cause, Problem effect) =>
        Is(cause, FindingNames.Clock) && Is(effect, "certificate-not-valid-yet");

    /// <summary>One failure is often counted by its own job, by the request that it fails, and as a line of the log.</summary>
    private static bool SameError(Problem cause, Problem effect) =>
        JobKinds.Find(cause.Kind) is not null
        && JobKinds.Find(effect.Kind) is not null
        && cause.Kind != effect.Kind
        && cause.HasOwnError
        && cause.Cause.Length >= SameErrorLengthMin
        && effect.Cause.Contains(cause.Cause.TrimEnd('.'), StringComparison.Ordinal)
        && IsAtSameNodes(cause, effect);

    /// <summary>Whether it is work that fails without a leader. A denial, or an error of the machine, shows another cause.</summary>
    private static bool WaitsForServers(Problem problem)
    {
        bool isLocal = problem.Error is ErrorKind.DiskFull or ErrorKind.ReadOnlyDisk or ErrorKind.OpenFiles;
        if (isLocal || problem.Error is ErrorKind.Denied or ErrorKind.RegistrationDenied || Is(problem, _outages))
        {
            return false;
        }

        return problem.Error == ErrorKind.NoLeader
            || problem.IsFromOldData
            || JobKinds.Find(problem.Kind) is { NeedsLeader: true }
            || problem is { Kind: FindingNames.Silent or "agent-unregistered", Part: "agents" };
    }

    /// <summary>Whether the error has the name as a word. That of a sidecar stands for its service.</summary>
    private static bool Mentions(Problem problem, string name) =>
        name.Length > 0 && WordsOf(problem).Select(ServiceCheck.ServedBy).Contains(name, StringComparer.Ordinal);

    private static HashSet<string> WordsOf(Problem problem) =>
        new(problem.Cause.TrimEnd('.').Split(' ', ':', '(', ')'), StringComparer.Ordinal);

    private static bool IsAtSameNodes(Problem cause, Problem effect) => Covers(cause.Nodes, effect.Nodes);

    /// <summary>An empty name is one that the token may not read, or that a shortened list leaves out.</summary>
    private static bool Covers(IReadOnlyList<string> names, IReadOnlyList<string> needed) =>
        needed.Count > 0 && needed.All(name => name.Length > 0 && names.Contains(name, StringComparer.OrdinalIgnoreCase));

    private static bool Is(Problem problem, params string[] kinds) => kinds.Contains(problem.Kind, StringComparer.Ordinal);

    private static string[] Names(params JobKind[] kinds) => Array.ConvertAll(kinds, static kind => kind.Name);
}
