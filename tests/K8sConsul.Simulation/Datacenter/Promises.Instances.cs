using K8sConsul.Clustering.Members;
using K8sConsul.Gossip;
using K8sConsul.State.Records;
using static K8sConsul.Simulation.Checking.SimulationViolationException;

namespace K8sConsul.Simulation.Datacenter;

/// <summary>The promises about the instance and the agent of each client machine.</summary>
internal sealed partial class Promises
{
    /// <summary>
    /// Until the leader's gossip knows that an agent runs or does not, and until an agent uses its own cluster. Gossip tries a failed
    /// member every 30 seconds, and doubts a lone suspicion for 24.
    /// </summary>
    private static readonly TimeSpan _gossipBound = TimeSpan.FromSeconds(60);

    /// <summary>From then until discovery shows it: one run of the check, and one sync. Periodic rounds take a minute or more.</summary>
    private static readonly TimeSpan _catalogBound = ClientAgent.CheckInterval + TimeSpan.FromSeconds(10);

    private static readonly TimeSpan _secondComparison = TimeSpan.FromSeconds(15);

    /// <summary>Until then, no instance is promised to keep its place and its lock.</summary>
    private TimeSpan _unprotectedUntil;

    /// <summary>
    /// Reports that a server is cut off. Its gossip declares the healthy members failed, and it acts on that if it is the only server, or
    /// becomes the leader before they have refuted it.
    /// </summary>
    public void NoteIsolatedServer(TimeSpan duration)
    {
        TimeSpan end = Now + duration + _gossipBound;
        _unprotectedUntil = end > _unprotectedUntil ? end : _unprotectedUntil;
        foreach (Machine client in network.Clients)
        {
            NoteHarm(client);
        }
    }

    /// <summary>Reports a fault that may cost the instance its place in discovery, and its lock.</summary>
    public void NoteHarm(Machine client) => InstanceOf(client).Session = null;

    /// <summary>Reports that an agent ends without leaving. If the servers know that it was running, its node must stay.</summary>
    public void NoteCrash(Machine client)
    {
        Instance instance = InstanceOf(client);
        instance.MustStay = instance.Session is not null && client.Agent!.Process.Now > _catalogBound;
        instance.Session = null;
    }

    /// <summary>Reports that the node may go, because its agent runs again or somebody removes it.</summary>
    public void NoteMayGo(Machine client) => InstanceOf(client).MustStay = false;

    /// <summary>Reports that a force-leave has succeeded, for an agent that is still down.</summary>
    public async Task RequireGoneAsync(Machine client)
    {
        TimeSpan since = Now;
        await network.Timeline.SleepAsync(TimeSpan.FromSeconds(2));
        Require(_serversChangedAt >= since || _state.Node(client.Name) is null, $"{client.Name} is in the catalog after a force-leave");
    }

    /// <summary>
    /// A server that was paused can pass on a check's status after a newer one. The agent compares once more, 15 seconds after it
    /// has given up on a write. Otherwise the repair waits for the periodic sync.
    /// </summary>
    private void NoteOutdatedStatus(Machine client, TimeSpan? delay)
    {
        network.Coverage.Hit("outdated status proposed");
        NoteHarm(client);
        TimeSpan repair = delay < _secondComparison ? _secondComparison - delay.Value : TimeSpan.FromMinutes(2);
        InstanceOf(client).OutdatedUntil = Now + repair;
    }

    private Instance InstanceOf(Machine client)
    {
        if (!_instances.TryGetValue(client, out Instance? instance))
        {
            instance = new Instance(client) { ChangedAt = Now };
            _instances.Add(client, instance);
        }

        return instance;
    }

    /// <summary>Checked for every state.</summary>
    private void CheckKept(Instance instance)
    {
        Machine client = instance.Machine;
        if (instance.Session is not null)
        {
            Require(IsListed(client), $"the healthy instance on {client.Name} has left discovery");
            Require(client.LockHolderIn(_state) == instance.Session, $"the healthy instance on {client.Name} has lost its lock");
        }

        Require(!instance.MustStay || _state.Node(client.Name) is not null, $"the crashed machine {client.Name} was erased");
    }

    private void Check(Instance instance)
    {
        Machine client = instance.Machine;
        if (KnowsOnlyFormerAddresses(client))
        {
            network.Coverage.Hit("seconds in which an agent knew only former addresses");
            NoteHarm(client);
            instance.ChangedAt = Now;
        }

        if (Now < instance.OutdatedUntil || AwaitsName(client) || network.Servers.All(server => KeepsName(client, server)))
        {
            instance.ChangedAt = Now;
        }

        if (!IsWorking || client.Agent is { IsStopping: true })
        {
            instance.KnownSince = null;
            return;
        }

        TimeSpan since = instance.ChangedAt > _workingSince ? instance.ChangedAt : _workingSince!.Value;
        MemberStatus status = StatusAtLeader(client);
        bool isKnown = status != MemberStatus.Leaving && client.IsReachable == (status == MemberStatus.Alive);
        bool usesOwn = !client.IsReachable || ((ClientAgent)client.Agent!).Cluster == network.Leader?.Host!.ClusterId;
        if (Now - since > _gossipBound)
        {
            Require(usesOwn, $"{client.Name} does not use its own cluster");
            Require(isKnown, $"the leader's gossip has {client.Name} as {status}");
        }

        NoteAnnouncement(instance);
        instance.KnownSince = isKnown && usesOwn ? instance.KnownSince ?? Now : null;
        if (instance.KnownSince is { } known)
        {
            CheckDiscovery(instance, Now - (known > since ? known : since));
        }
    }

    /// <param name="age">For how long the leader and the agent have known of each other, or the leader of the agent's absence.</param>
    private void CheckDiscovery(Instance instance, TimeSpan age)
    {
        Machine client = instance.Machine;
        bool isHealthy = client.IsReachable && client.IsApplicationWell;
        TimeSpan grace = client.Grace > AbsenceTerms.GraceMin ? client.Grace : AbsenceTerms.GraceMin;
        if (age > _catalogBound + (MayBeRestarting(client, age) || HasAnnouncedRestart(instance) ? grace : TimeSpan.Zero))
        {
            Require(!isHealthy || IsListed(client), $"the instance on {client.Name} has not come back: {Describe(client)}");
            Require(isHealthy || !IsInDns(client), $"the failed instance on {client.Name} is still in discovery");
        }

        // From now on only a fault of its own may take it out. Gossip needs some seconds to forget the earlier ones.
        bool hasRecovered = isHealthy && client.Agent is ClientAgent { HasFailedCheck: false } && age > TimeSpan.FromSeconds(5);
        if (instance.Session is null && hasRecovered && IsListed(client) && Now > _unprotectedUntil)
        {
            instance.Session = client.LockHolderIn(_state);
        }
    }

    /// <summary>
    /// Whether an agent still takes servers for alive, although no member is where it expects it. Nobody confirms its suspicions, so it
    /// needs up to minutes to give them up and go to its join addresses.
    /// </summary>
    private bool KnowsOnlyFormerAddresses(Machine client)
    {
        if (client.Agent is not ClientAgent { Cluster: not null } agent)
        {
            return false;
        }

        List<Member> others = [.. agent.Gossip.Members.All.Where(other => other.Status == MemberStatus.Alive && other.Name != client.Name)];
        return !others.Exists(member => network.Machines.Exists(machine => machine.Agent is not null && machine.Ip.Equals(member.Ip)))
            && others.Exists(member => !network.Machines.Exists(machine => machine.Ip.Equals(member.Ip)));
    }

    /// <summary>Whether the leader has heard an announcement of the absent agent, or cannot know that there was none.</summary>
    private bool MayBeRestarting(Machine client, TimeSpan age) =>
        !client.IsReachable
        && (network.Leader?.Agent is not { } leader
            || leader.Gossip.Members.Find(client.Name) is not { } member
            || RestartTags.IsStopping(member)
            || (client.Grace > TimeSpan.Zero && leader.Process.Now - age <= AbsenceTerms.GraceMin + TimeSpan.FromSeconds(2))
            || (client.Grace > TimeSpan.Zero && leader.Process.Now <= AbsenceTerms.GraceMin + client.Grace + TimeSpan.FromSeconds(2)));

    private void NoteAnnouncement(Instance instance)
    {
        if (network.Leader?.Agent is { } leader && leader.Gossip.Members.Find(instance.Machine.Name) is { } member
            && RestartTags.IsStopping(member))
        {
            instance.StoppingRun = member.Tag(RestartTags.Run);
        }
    }

    /// <summary>A server that was cut off can bring back the tags from before an announcement. The grace of that run still holds.</summary>
    private bool HasAnnouncedRestart(Instance instance) =>
        !instance.Machine.IsReachable
        && instance.StoppingRun.Length > 0
        && network.Leader?.Agent?.Gossip.Members.Find(instance.Machine.Name)?.Tag(RestartTags.Run) == instance.StoppingRun;

    private bool IsInDns(Machine client) =>
        _state.Service(client.Name, ClientAgent.Service) is not null
        && _state.ChecksOfNode(client.Name).Checks.All(static check => check.Status == CheckStatus.Passing);

    /// <summary>Without serfHealth, an application gets no session, and its instance would never fail.</summary>
    private bool IsListed(Machine client) => IsInDns(client) && _state.Check(client.Name, CheckRecord.SerfHealthId) is not null;

    private string Describe(Machine client) => _state.Node(client.Name) is null
        ? "it has no node"
        : string.Join(", ", _state.ChecksOfNode(client.Name).Checks.Select(static check => $"{check.CheckId} is {check.Status}"));

    private sealed class Instance(Machine machine)
    {
        public Machine Machine => machine;

        public TimeSpan ChangedAt { get; set; }

        public TimeSpan? KnownSince { get; set; }

        /// <summary>Until then, the catalog may have a former status of its check.</summary>
        public TimeSpan OutdatedUntil { get; set; }

        /// <summary>The holder of its lock, for as long as the instance must keep that and its place in discovery.</summary>
        public string? Session { get; set; }

        public bool MustStay { get; set; }

        /// <summary>The run of its agent that has last announced a restart to a leader.</summary>
        public string StoppingRun { get; set; } = string.Empty;
    }
}
