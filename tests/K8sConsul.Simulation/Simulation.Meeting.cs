using K8sConsul.Raft;
using K8sConsul.Simulation.Bugs;
using K8sConsul.Simulation.Checking;
using K8sConsul.Simulation.World;

namespace K8sConsul.Simulation;

/// <summary>
/// Two clusters on one clock, each with its own faults and checkers, whose messages leak to each other. An entry of the other log breaks
/// log matching, and a server that stops ends the run.
/// </summary>
internal sealed partial class Simulation
{
    private const int LeakOneIn = 4;

    private Simulation? _neighbour;

    /// <summary>False for a cluster whose upgrade is not complete, and which therefore has no ID.</summary>
    private bool _assignsId;

    /// <summary>As a rebuilt cluster has, if its node IDs are configured. Then only the cluster IDs can tell the two apart.</summary>
    private bool _sharesNodeIds;

    private void Meet()
    {
        var other = new Simulation(_options with { Seed = _seeds.NextUInt64(), MeetsAnother = false });
        bool sharesNodeIds = _timing.Next(3) == 0;
        Introduce(other, sharesNodeIds);
        other.Introduce(this, sharesNodeIds);
        other.Begin();
    }

    private void Introduce(Simulation neighbour, bool sharesNodeIds)
    {
        _neighbour = neighbour;
        _sharesNodeIds = sharesNodeIds;
        _assignsId = sharesNodeIds || _timing.Next(3) > 0;
        foreach (SimulatedHost server in _servers)
        {
            server.HasGate = true;
        }
    }

    private void LetNeighbourCatchUp()
    {
        while (_neighbour is { } other && other.Now < Now)
        {
            other.Step();
        }
    }

    private void FinishNeighbour()
    {
        if (_neighbour is { } other)
        {
            other.Finish();
            Coverage.Add(other.Coverage);
            EventCount += other.EventCount;
        }
    }

    /// <summary>Each server of the other cluster may get the message, as it does once a leader has added that server.</summary>
    private void MaybeLeak(RaftMessage message, SenderHistory history)
    {
        if (_neighbour is not { } other || _isHealing || _timing.Next(LeakOneIn) > 0)
        {
            return;
        }

        ServerId from = _sharesNodeIds ? message.From : new ServerId("other-" + message.From);
        RaftMessage leaked = message with { From = from, To = other._servers[_timing.Next(other._servers.Count)].Id };
        other.Plan(100, new Occurrence(OccurrenceKind.ForeignMessage, Message: leaked, History: history));
    }

    private void DeliverForeign(SimulatedHost server, RaftMessage message, SenderHistory sender)
    {
        // By design, an empty server joins whichever cluster adds it, and a member without an ID is trusted.
        bool isJoining = server.Node!.Configuration.Find(server.Id) is null;
        if (isJoining || (_sharesNodeIds && (sender.Cluster is null || server.ClusterId is null)))
        {
            return;
        }

        Admission admission = _options.Bug == Bug.AdmitStrangers ? Admission.Admitted : server.Admit(message, sender);
        if (admission == Admission.Admitted)
        {
            server.Deliver(message);
        }
        else
        {
            Coverage.Hit("stranger refused: " + admission);
        }
    }

    private void DeliverOwn(SimulatedHost server, RaftMessage message, SenderHistory sender)
    {
        Admission admission = server.Admit(message, sender);
        if (admission == Admission.UnknownSender)
        {
            if (!_servers.Exists(member => member.Node?.Configuration.Find(message.From) is not null))
            {
                return;
            }

            Coverage.Hit("a member vouched for a server");
            server.NoteMember(message.From);
            admission = server.Admit(message, sender);
        }

        SimulationViolationException.Require(
            admission == Admission.Admitted, $"{server.Id} refuses its own peer {message.From}: {admission}");
        server.Deliver(message);
    }

    /// <summary>As the real leader does: it takes the ID that gossip shows for a member, and otherwise proposes a new one.</summary>
    private void MaybeAssignId(SimulatedHost server)
    {
        if (!_assignsId || !server.IsLeader || server.ClusterId is not null || server.Applied.Last.Term != server.Node!.Term)
        {
            return;
        }

        if (_servers.Select(static member => member.AnnouncedId).FirstOrDefault(static id => id is not null) is { } kept)
        {
            server.Adopt(kept);
        }
        else
        {
            server.ProposeClusterId(new ClusterId(_timing.NextUInt64()));
        }
    }
}
