using K8sConsul.Agent.Diagnostics.Checks;
using K8sConsul.Outcomes;
using K8sConsul.Server.Reports;

namespace K8sConsul.Agent.Diagnostics;

/// <summary>Finds which problems are only effects of others, so that one cause is one problem, and two causes are two.</summary>
/// <remarks>
/// A rule needs evidence: the same node or service, an error that fits or that names the other's node, or the same beginning. Without any,
/// a problem stands alone.
/// </remarks>
internal static class Causes
{
    /// <summary>A shorter error may be the same by chance.</summary>
    private const int SameErrorLengthMin = 16;

    /// <summary>Jobs notice one event within this time, because they try again, and report, at different intervals.</summary>
    private const int MomentSeconds = 30;

    /// <summary>An agent that is refused tries to join again only after 30 seconds, and is reported from its second attempt on.</summary>
    private const int ReturnSeconds = 45;

    /// <summary>A token is cached, and is next used at an agent's full sync. So its denials begin this far apart.</summary>
    private const int SpreadSeconds = 120;

    /// <summary>These are notices, because they may harm nothing. If one explains a problem, it is the better thing to show.</summary>
    private static readonly string[] _mistakes =
    [
        "service-maintenance",
        "service-starting",
        ServiceDemand.GoneKind,
        RestoreProblems.Kind,
        JobKinds.PacketLoss.Name,
        .. Names(JobKinds.DuplicateServiceId, JobKinds.NoApiPort, JobKinds.WanJoin, JobKinds.UnknownPrimary, JobKinds.RefusedAgent),
    ];

    /// <summary>The others cannot reach such a node.</summary>
    private static readonly string[] _lostNodes = ["agent-failed", "server-silent", JobKinds.AdvertisedAddress.Name];

    /// <summary>Such a node runs, but has no working connection to the leader.</summary>
    private static readonly string[] _cutOffNodes =
        ["no-server", "cannot-join", "server-behind", .. Names(JobKinds.Rpc, JobKinds.AgentCertificate)];

    private static readonly string[] _outages = ["no-leader", "no-server", "cannot-join", "migration-source"];

    private static readonly string[] _diskWork =
        [.. Names(JobKinds.RaftLog, JobKinds.Snapshot, JobKinds.Disk, JobKinds.DataDirectory, JobKinds.LeaderDuty), "server-behind"];

    private static readonly string[] _registrationWork = [JobKinds.Report.Name, FindingNames.Silent, "agent-unregistered", "sync-denied"];

    /// <summary>These can fail any other work of their node, and the calls to it.</summary>
    private static readonly string[] _machineFaults =
    [
        FindingNames.Clock, "disk-full", "disk-stalled",
        .. Names(JobKinds.Accept, JobKinds.ApiPort, JobKinds.HeapFull, JobKinds.DataDirectory, JobKinds.RaftLog, JobKinds.Rpc),
    ];

    /// <summary>These count whatever fails, so they have no cause of their own.</summary>
    private static readonly string[] _catchAlls = Names(JobKinds.LoggedError, JobKinds.Http, JobKinds.AgentTask);

    /// <summary>Each stage of issuing a certificate fails when an earlier one does.</summary>
    private static readonly string[] _issuing =
        ["vault", .. Names(JobKinds.CaUpkeep, JobKinds.CaSigning, JobKinds.Leaf, JobKinds.ProxyCertificate, JobKinds.ProxyReady)];

    /// <summary>Each says whether the first problem explains the second.</summary>
    private static readonly Func<Problem, Problem, bool>[] _rules =
    [
        CutOffNode, LostNode, LostPeer, RefusedIdentity, RefusedMember, NoApi, MissingService, FailingService, SameError, SameReason,
        Companion, Outage, Isolation, ExpiredCertificate, OwnCertificate, BlockedDisk, FullMemory, NoDescriptors, DnsToken, ServiceToken,
        ReplacedService, SameDuplicate, StoppedProxy, Issuing, LostDatacenter, WrongClock,
        UnjoinedDatacenter, RefusedJoin, UnreachableNode, SameToken, SamePeer, MachineFault, GoneService, Partition, SameExpiry,
        OtherCluster, PacketLoss, Restore, StoppedGateway, NoMeshGateway,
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
                Combine(problems[group.Key], [.. group.Where(one => one != group.Key).Select(one => problems[one])])),
        ];

        int RootOf(int position) => causeOf[position] == position ? position : RootOf(causeOf[position]);
    }

    /// <summary>A program may try again only rarely, so a cause is not over while one of its effects lasts.</summary>
    private static Problem Combine(Problem cause, Problem[] effects)
    {
        bool isOver = cause.IsQuiet && Array.TrueForAll(effects, static effect => effect.IsQuiet);
        return cause with
        {
            Effects = effects,
            Severity = cause.Severity == Severity.Notice ? effects.Append(cause).Max(static one => one.Severity) : cause.Severity,
            NextStep = isOver ? $"Nothing has failed since. If it happens again: {cause.NextStep}" : cause.NextStep,
        };
    }

    /// <summary>A mistake is the effect only of another mistake, or of old data. A service can also be gone by no mistake.</summary>
    private static bool Explains(Problem cause, Problem effect)
    {
        bool isOfMistake = Is(effect, _mistakes) && !effect.IsFromOldData && !Is(effect, ServiceDemand.GoneKind);
        return (Is(cause, _mistakes) || (cause.Severity >= Severity.Degraded && !isOfMistake))
            && Array.Exists(_rules, rule => rule(cause, effect));
    }

    /// <summary>Whatever cuts a node off from the leader explains all work there that needs the servers.</summary>
    private static bool CutOffNode(Problem cause, Problem effect) =>
        (Is(cause, _cutOffNodes) || Is(cause, _lostNodes))
        && (WaitsForServers(effect) || IsOfUnheardProxy(effect))
        && IsAtSameNodes(cause, effect);

    /// <summary>The leader keeps the last report of such a node for a while, and its services count as critical.</summary>
    private static bool LostNode(Problem cause, Problem effect) =>
        Is(cause, _lostNodes)
        && Is(effect, FindingNames.Silent, "service-down", "instance-failing", "instance-flapping", JobKinds.GossipUdp.Name)
        && (IsAtSameNodes(cause, effect) || (effect.IsOfFailedAgents && Shares(cause.Nodes, effect.Nodes)));

    /// <summary>Machines that are all out of reach are behind the same fault of the network, or in the same zone.</summary>
    private static bool Partition(Problem cause, Problem effect) =>
        cause is { Kind: "server-silent", Error: ErrorKind.Timeout }
        && effect is { Kind: "server-silent" or "agent-failed", Error: ErrorKind.Timeout };

    /// <summary>Lost packets delay all calls of their node, and at a server those of everybody who waits for it.</summary>
    private static bool PacketLoss(Problem cause, Problem effect)
    {
        if (!Is(cause, JobKinds.PacketLoss.Name))
        {
            return false;
        }

        bool isThere = IsAtSameNodes(cause, effect) || Covers(cause.Nodes, effect.NamedNodes);
        bool isOfLateCalls = NamesNoCause(effect) && effect.Error != ErrorKind.Refused && !IsOfUnheardProxy(effect);
        bool isOfLateMember = Is(effect, "server-behind", "agent-suspect", "instance-flapping")
            || effect is { Kind: "server-silent", Error: ErrorKind.Timeout };
        bool isOfQuorum = Is(effect, Names(JobKinds.Commit, JobKinds.Read))
            && effect.Error is ErrorKind.Other or ErrorKind.NoLeader or ErrorKind.Timeout
            && (isThere || BeganTogether(cause, effect, SpreadSeconds));
        return (isThere && (isOfLateCalls || isOfLateMember)) || (cause.IsOfServers && isOfQuorum);
    }

    private static bool Restore(Problem cause, Problem effect) =>
        Is(cause, RestoreProblems.Kind) && RestoreProblems.Explains(cause.Seconds, effect);

    /// <summary>An agent's services leave the catalog when it restarts, and return only if it may register them.</summary>
    private static bool GoneService(Problem cause, Problem effect) =>
        Is(effect, ServiceDemand.GoneKind)
        && ((KeepsFromCatalog(cause) && (IsAtSameNodes(cause, effect) || Covers(cause.NamedNodes, effect.Nodes)))
            || (Is(cause, JobKinds.DuplicateServiceId.Name) && effect.FailingServices.All(service => Mentions(cause, service))));

    /// <summary>A fault of the machine explains what fails there for the same reason, or begins with it and names no reason.</summary>
    private static bool MachineFault(Problem cause, Problem effect)
    {
        bool isThere = IsAtSameNodes(cause, effect);
        bool isOfResource = cause.Error
            is ErrorKind.OpenFiles or ErrorKind.ConnectionLimit or ErrorKind.DiskFull or ErrorKind.ReadOnlyDisk;
        if (isOfResource && isThere && cause.Error == ErrorKinds.Of(effect.Cause))
        {
            return !Is(cause, _catchAlls) && !Is(cause, JobKinds.TlsFiles.Name);
        }

        // An application renews its TTL checks through the agent's API.
        bool blocksApi = cause.Error is ErrorKind.OpenFiles or ErrorKind.ConnectionLimit || Is(cause, JobKinds.ApiPort.Name);
        bool mayFollow = NamesNoCause(effect) || (blocksApi && Is(effect, "service-down"));
        return (isOfResource || Is(cause, _machineFaults))
            && mayFollow
            && (isThere || Covers(cause.Nodes, effect.NamedNodes))
            && BeganTogether(cause, effect, ReturnSeconds);
    }

    /// <summary>One token or policy often serves many agents, and several purposes at each.</summary>
    private static bool SameToken(Problem cause, Problem effect)
    {
        TokenFault fault = ErrorKinds.TokenFaultOf(cause.Cause);
        if (!cause.HasOwnError || !effect.HasOwnError || fault == TokenFault.NotStated || fault != ErrorKinds.TokenFaultOf(effect.Cause))
        {
            return false;
        }

        return AccessorOf(cause) is { } accessor && AccessorOf(effect) is { } other
            ? accessor == other
            : BeganTogether(cause, effect, SpreadSeconds);
    }

    /// <summary>All who call one machine fail in the same way, if its firewall is closed.</summary>
    private static bool SamePeer(Problem cause, Problem effect) =>
        cause.Kind == effect.Kind && IsOfConnection(cause) && IsOfConnection(effect) && Covers(cause.NamedNodes, effect.NamedNodes);

    /// <summary>The check of the certificates and the reports of the agents describe a shared CA in the same words.</summary>
    private static bool SameExpiry(Problem cause, Problem effect) =>
        Is(cause, JobKinds.CertificateExpiry.Name) && cause.Kind == effect.Kind && cause.Cause == effect.Cause;

    /// <summary>The servers of two clusters refuse each other's messages, and log that. One of them cannot report either.</summary>
    private static bool OtherCluster(Problem cause, Problem effect) =>
        Is(cause, Finding.ServerOfAnotherCluster, Finding.DatacenterOfTwoClusters, "no-leader")
        && (effect.Error == ErrorKind.OtherCluster || (WaitsForServers(effect) && Covers(cause.Nodes, effect.Nodes)));

    /// <summary>Gossip takes such a node for failed, until it hears of that and objects, again and again.</summary>
    private static bool UnreachableNode(Problem cause, Problem effect) =>
        Is(cause, JobKinds.AdvertisedAddress.Name)
        && (Covers(cause.Nodes, effect.FormerNodes)
            || (Is(effect, "agent-failed", "agent-suspect", "server-silent", "instance-flapping") && IsAtSameNodes(cause, effect)));

    /// <summary>The error of a join quotes why the members refuse the agent.</summary>
    private static bool RefusedJoin(Problem cause, Problem effect) =>
        effect.Error == ErrorKind.NodeIdTaken && Is(cause, "node-id-taken", JobKinds.DuplicateAgent.Name) && IsAtSameNodes(cause, effect);

    /// <summary>A node that is unwell explains the failed calls to it, and a server also the requests that have met its failure.</summary>
    private static bool LostPeer(Problem cause, Problem effect)
    {
        bool namesNode = Shares(cause.Nodes, effect.NamedNodes);
        if (namesNode && Is(cause, _lostNodes) && IsOfConnection(effect))
        {
            return true;
        }

        if (!Is(cause, "server-silent", "server-behind") || !WaitsForServers(effect))
        {
            return false;
        }

        // Requests have also failed until the election, if that server was the leader. Then the error names another server, or none.
        bool mayHaveMetElection = IsPassing(effect)
            ? effect.Error is ErrorKind.Other or ErrorKind.NoLeader or ErrorKind.Timeout or ErrorKind.Closed
            : JobKinds.Find(effect.Kind) is not null && NamesNoCause(effect) && effect.NamedNodes.Count == 0;
        return namesNode || (mayHaveMetElection && Is(cause, "server-silent"));
    }

    /// <summary>If the servers do not let an agent act as its node, all that it does in its own name fails.</summary>
    private static bool RefusedIdentity(Problem cause, Problem effect)
    {
        if (cause.Kind == effect.Kind || !IsAtSameNodes(cause, effect))
        {
            return false;
        }

        if (IsOfSilentAgent(cause))
        {
            // At another agent, only the silence is seen.
            return Is(effect, "agent-unregistered");
        }

        // A denial shows that a server has answered. An agent calls none until it has its certificate.
        bool needsIdentity = (effect.Part == "agents" && Is(effect, _registrationWork))
            || (Is(effect, Names(JobKinds.Sync, JobKinds.LoggedError)) && effect.Error == ErrorKind.Denied)
            || (Is(effect, JobKinds.Sync.Name) && Is(cause, "node-id-taken", JobKinds.DuplicateAgent.Name))
            || (Is(effect, "no-server") && Is(cause, JobKinds.AgentCertificate.Name))
            || (Is(effect, FindingNames.NotReporting) && IsOfUnheardProxy(effect));
        return needsIdentity && LacksIdentity(cause);
    }

    /// <summary>A member that is refused cannot report that, so the error of a server names it.</summary>
    private static bool RefusedMember(Problem cause, Problem effect)
    {
        if (!IsRefusalOfMember(cause))
        {
            return false;
        }

        bool isMissed = Is(effect, _lostNodes) || IsOfSilentAgent(effect) || Is(effect, "agent-unregistered");
        return cause.Kind == effect.Kind ? Covers(cause.NamedNodes, effect.NamedNodes) : isMissed && Covers(cause.NamedNodes, effect.Nodes);
    }

    /// <summary>Proxies need the API of their agent. All programs of a machine share its limit on connections.</summary>
    private static bool NoApi(Problem cause, Problem effect)
    {
        bool isOfProxy = IsOfUnheardProxy(effect) || (Is(effect, "service-down") && effect.NeededServices.Count > 0);
        bool blocksProxy = (Is(cause, JobKinds.NoApiPort.Name) && isOfProxy)
            || (cause.Error is ErrorKind.ConnectionLimit or ErrorKind.OpenFiles && IsOfUnheardProxy(effect));
        return blocksProxy && IsAtSameNodes(cause, effect);
    }

    /// <summary>The catalog does not say where a missing service ran. So its cause must name it, or must have begun with it.</summary>
    private static bool MissingService(Problem cause, Problem effect)
    {
        if (effect.Error != ErrorKind.NoSuchService || effect.NeededServices.Count == 0 || Is(cause, ServiceDemand.GoneKind))
        {
            return false;
        }

        if (cause.Error == ErrorKind.NoSuchService)
        {
            return cause.Kind != effect.Kind && Covers(cause.NeededServices, effect.NeededServices);
        }

        // A duplicate ID seems to begin again at each start of its agent.
        bool isDenied = cause.Error == ErrorKind.RegistrationDenied;
        bool isOfService = isDenied || Is(cause, JobKinds.DuplicateServiceId.Name);
        bool isOfNode = LacksIdentity(cause) || IsRefusalOfMember(cause) || IsOfSilentAgent(cause);
        return (isOfService && effect.NeededServices.All(service => Mentions(cause, service)))
            || ((isDenied || isOfNode) && BeganTogether(cause, effect, ReturnSeconds));
    }

    /// <summary>One event, such as a restore, fails the same job for the same reason at many nodes, each with its own names.</summary>
    private static bool SameReason(Problem cause, Problem effect) =>
        cause.Kind == effect.Kind
        && cause.HasOwnError
        && ReasonOf(cause) is { Length: > 0 } reason
        && reason == ReasonOf(effect)
        && BeganTogether(cause, effect, SpreadSeconds)
        && (effect.NeededServices.Count == 0 || Covers(cause.NeededServices, effect.NeededServices));

    /// <summary>Work that has failed for a while where and when a problem began is part of the same event.</summary>
    private static bool Companion(Problem cause, Problem effect) =>
        cause.Severity != Severity.Notice
        && !Is(cause, "service-down", ServiceDemand.GoneKind)
        && (IsPassing(effect) || Is(effect, JobKinds.Reload.Name) || (Is(effect, _catchAlls) && !Is(cause, _catchAlls)))
        && Shares(cause.Nodes, effect.Nodes)
        && BeganTogether(cause, effect, MomentSeconds);

    private static bool Outage(Problem cause, Problem effect) =>
        cause.Severity == Severity.Down && Is(cause, _outages) && WaitsForServers(effect);

    private static bool ExpiredCertificate(Problem cause, Problem effect) =>
        cause is { Part: "certificates", IsRootCause: true }
        && (effect.Error == ErrorKind.ExpiredCertificate || (effect.Kind == JobKinds.TlsFiles.Name && IsAtSameNodes(cause, effect)))
        && effect.Part is not ("mesh" or "gateways" or "peerings");

    /// <summary>The servers close the connections of such an agent without saying why. To a server, the others then seem silent.</summary>
    private static bool OwnCertificate(Problem cause, Problem effect) =>
        (cause is { Part: "certificates", IsRootCause: true }
            || (Is(cause, JobKinds.TlsFiles.Name) && cause.Error == ErrorKind.Certificate))
        && Is(effect, "no-leader", "no-server", "server-silent", JobKinds.Rpc.Name)
        && effect.Error is not (ErrorKind.Refused or ErrorKind.Timeout)
        && (IsAtSameNodes(cause, effect) || (cause.IsRootCause && effect is { Kind: "server-silent", Error: ErrorKind.Closed }));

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

    /// <summary>A server that is cut off takes all other members for failed. No server can be removed without a leader.</summary>
    private static bool Isolation(Problem cause, Problem effect) =>
        Is(effect, "agent-failed") && (cause.MayBeCutOff || (Is(cause, "no-leader") && effect.IsOfServers));

    private static bool DnsToken(Problem cause, Problem effect)
    {
        bool isDenied = effect.Error == ErrorKind.Denied
            && Is(effect, Names(JobKinds.Dns, JobKinds.Views, JobKinds.Watch, JobKinds.RefusedRequests));
        return Is(cause, JobKinds.Token.Name) && (isDenied || Is(effect, JobKinds.EmptyLookups.Name)) && IsAtSameNodes(cause, effect);
    }

    /// <summary>A proxy usually has the token of its service. The leader cannot name one whose registration is denied.</summary>
    private static bool ServiceToken(Problem cause, Problem effect) =>
        cause.Error == ErrorKind.RegistrationDenied
        && effect.Part == "mesh"
        && (Is(effect, FindingNames.Silent) || effect.Error == ErrorKind.Denied)
        && Shares(cause.Nodes, effect.Nodes)
        && effect.FailingServices.Count > 0
        && (effect.FailingServices.All(proxy => proxy.Length == 0 || Mentions(cause, ServiceCheck.ServedBy(proxy)))
            || BeganTogether(cause, effect, MomentSeconds));

    /// <summary>The token of one service may not overwrite another.</summary>
    private static bool ReplacedService(Problem cause, Problem effect) =>
        Is(cause, JobKinds.DuplicateServiceId.Name)
        && effect.Error == ErrorKind.RegistrationDenied
        && IsAtSameNodes(cause, effect)
        && BeganTogether(cause, effect, MomentSeconds);

    /// <summary>Each of the two agents takes the other for the copy, so their errors have the same words in another order.</summary>
    private static bool SameDuplicate(Problem cause, Problem effect) =>
        Is(effect, JobKinds.DuplicateAgent.Name)
        && (Is(cause, "node-id-taken") || (cause.Kind == effect.Kind && WordsOf(cause).SetEquals(WordsOf(effect))));

    /// <summary>The catalog may not know yet that the instances behind such a proxy cannot be called.</summary>
    private static bool StoppedProxy(Problem cause, Problem effect) =>
        Is(cause, FindingNames.Silent)
        && Is(effect, Names(JobKinds.Upstream, JobKinds.Ejection))
        && effect.Error is ErrorKind.Refused or ErrorKind.Timeout
        && Covers([.. cause.FailingServices.Select(ServiceCheck.ServedBy)], effect.NeededServices);

    /// <summary>A gateway is a service too, whose check fails when its process stops.</summary>
    private static bool StoppedGateway(Problem cause, Problem effect) =>
        cause is { Kind: FindingNames.Silent, Part: "gateways" }
        && Is(effect, "service-down")
        && Covers(cause.FailingServices, effect.FailingServices)
        && Shares(cause.Nodes, effect.Nodes);

    /// <summary>One mesh gateway is enough, so these end as soon as any that has stopped runs again.</summary>
    private static bool NoMeshGateway(Problem cause, Problem effect) =>
        cause is { Kind: FindingNames.Silent, HasMeshGateway: true }
        && Is(effect, Finding.ExportWithoutGateway, Finding.LocalModeWithoutGateway, Finding.RemoteModeWithoutGateway);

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

    private static bool LostDatacenter(Problem cause, Problem effect)
    {
        if (Is(cause, JobKinds.UnknownPrimary.Name))
        {
            return effect.Error == ErrorKind.UnknownDatacenter && (effect.Nodes.Count == 0 || IsAtSameNodes(cause, effect));
        }

        bool isDown = Is(cause, JobKinds.DatacenterDown.Name);
        bool isOfCalls = Is(effect, "replication-failing") || (isDown && Is(effect, JobKinds.Datacenter.Name));
        bool mayFollow = effect.Error == ErrorKind.UnknownDatacenter || (NamesNoCause(effect) && WaitsForServers(effect));
        return (isDown || Is(cause, JobKinds.Datacenter.Name))
            && effect.Error != ErrorKind.Denied
            && (isOfCalls || (mayFollow && BeganTogether(cause, effect, SpreadSeconds)));
    }

    /// <summary>A server that cannot join another datacenter does not know whether the name of its primary one is wrong.</summary>
    private static bool UnjoinedDatacenter(Problem cause, Problem effect) =>
        Is(cause, JobKinds.WanJoin.Name) && Is(effect, JobKinds.UnknownPrimary.Name);

    private static bool WrongClock(Problem cause, Problem effect) =>
        Is(cause, FindingNames.Clock)
        && (Is(effect, "certificate-not-valid-yet")
            || effect.Error == ErrorKind.ExpiredCertificate
            || (IsAtSameNodes(cause, effect) && Is(effect, Names(JobKinds.CertificateExpiry, JobKinds.ProxyCertificate))));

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

    private static bool LacksIdentity(Problem problem) =>
        Is(problem, DefaultPolicyProblems.Kind, "node-id-taken", JobKinds.DuplicateAgent.Name)
        || (problem.Error == ErrorKind.Denied && Is(problem, Names(JobKinds.Sync, JobKinds.Report, JobKinds.AgentCertificate)));

    private static bool KeepsFromCatalog(Problem problem) =>
        LacksIdentity(problem)
        || IsRefusalOfMember(problem)
        || IsOfSilentAgent(problem)
        || Is(problem, _cutOffNodes)
        || Is(problem, _lostNodes)
        || Is(problem, Names(JobKinds.Sync, JobKinds.SavedRegistrations));

    /// <summary>Whether it says only that something gets no response, or is late.</summary>
    private static bool NamesNoCause(Problem problem) => problem.HasOwnError
        ? IsOfConnection(problem) || problem.Error == ErrorKind.NoLeader
        : Is(problem, FindingNames.Silent, FindingNames.NotReporting)
            || (JobKinds.Find(problem.Kind) is not null && problem.Cause.Length == 0);

    private static bool IsOfConnection(Problem problem) =>
        problem is { HasOwnError: true, Error: ErrorKind.Refused or ErrorKind.Timeout or ErrorKind.Closed };

    /// <summary>Whether it is a notice that some requests have failed.</summary>
    private static bool IsPassing(Problem problem) =>
        problem.Severity == Severity.Notice && JobKinds.Find(problem.Kind) is { IsLasting: false };

    private static bool IsRefusalOfMember(Problem problem) => Is(problem, Names(JobKinds.Rejoin, JobKinds.RefusedAgent));

    private static bool IsOfSilentAgent(Problem problem) => problem is { Kind: FindingNames.Silent, Part: "agents" };

    private static bool IsOfUnheardProxy(Problem problem) =>
        problem is { Kind: FindingNames.Silent or FindingNames.NotReporting, Part: "mesh" or "gateways" };

    private static bool BeganTogether(Problem cause, Problem effect, int seconds) =>
        cause.Seconds > 0 && effect.Seconds > 0 && Math.Abs(cause.Seconds - effect.Seconds) <= seconds;

    /// <summary>Errors put their own words before those of their cause. Addresses, paths and numbers differ between nodes.</summary>
    private static string ReasonOf(Problem problem) => string.Join(
        ' ', MemberNames.WordsOf(problem.Cause.Split(": ")[^1]).Where(static word => !word.AsSpan().ContainsAny("0123456789/")));

    /// <summary>Whether the error has the name as a word. That of a sidecar stands for its service.</summary>
    private static bool Mentions(Problem problem, string name) =>
        name.Length > 0 && WordsOf(problem).Select(ServiceCheck.ServedBy).Contains(name, StringComparer.Ordinal);

    private static string? AccessorOf(Problem problem) =>
        MemberNames.WordsOf(problem.Cause).SkipWhile(static word => word != "AccessorID").ElementAtOrDefault(1);

    private static HashSet<string> WordsOf(Problem problem) => new(MemberNames.WordsOf(problem.Cause), StringComparer.Ordinal);

    private static bool Shares(IReadOnlyList<string> names, IReadOnlyList<string> others) =>
        others.Any(name => name.Length > 0 && names.Contains(name, StringComparer.OrdinalIgnoreCase));

    /// <summary>What began at several nodes at once has one cause, although only the agent that is asked may be able to tell it.</summary>
    private static bool IsAtSameNodes(Problem cause, Problem effect) =>
        Covers(cause.Nodes, effect.Nodes) || (Shares(cause.Nodes, effect.Nodes) && BeganTogether(cause, effect, ReturnSeconds));

    /// <summary>An empty name is one that the token may not read, or that a shortened list leaves out.</summary>
    private static bool Covers(IReadOnlyList<string> names, IReadOnlyList<string> needed) =>
        needed.Count > 0 && needed.All(name => name.Length > 0 && names.Contains(name, StringComparer.OrdinalIgnoreCase));

    private static bool Is(Problem problem, params string[] kinds) => kinds.Contains(problem.Kind, StringComparer.Ordinal);

    private static string[] Names(params JobKind[] kinds) => Array.ConvertAll(kinds, static kind => kind.Name);
}
