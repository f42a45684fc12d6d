using System.Collections.Immutable;
using System.Net;
using K8sConsul.Gossip.Wire;

namespace K8sConsul.Gossip;

/// <summary>The rules by which alive, suspect and dead change what we know (gossip specification, "Membership rules").</summary>
internal sealed partial class Memberlist
{
    /// <summary>Serf's protocol range, announced as the delegate's.</summary>
    private const byte SerfProtocolMin = 2;
    private const byte SerfProtocolMax = 5;

    /// <summary>A member's address may now lead to us, or to another agent that sends the report on, so that it comes back.</summary>
    private const int MaxSendsOfReport = 4;

    /// <summary>If a tenth of all packets is lost, all four exchanges with a running suspect fail about once in a thousand times.</summary>
    private const int SendsOfSuspicion = 4;

    /// <summary>When a rack or a zone fails, packets for all its members could fill the socket's buffer, and delay our responses.</summary>
    private const int MaxSuspectsToTell = 8;

    /// <summary>The members that are suspected now, and since when.</summary>
    public ImmutableDictionary<string, TimeSpan> Suspects { get; private set; } = ImmutableDictionary.Create<string, TimeSpan>(StringComparer.Ordinal);

    /// <summary>A member is here, says it, and how it can be reached.</summary>
    /// <param name="alive">What is said.</param>
    /// <param name="bootstrap">We say it ourselves, about ourselves.</param>
    /// <param name="finished">Called when the broadcast has gone out often enough.</param>
    private void ApplyAlive(Alive alive, bool bootstrap = false, Action? finished = null)
    {
        bool isLocal = alive.Node == _self.Name;
        if ((isLocal && (_left || (HasWithdrawn && !bootstrap))) || !IsAcceptable(alive, bootstrap))
        {
            return;
        }

        string identity = IdentityOf(alive.Node, alive.Meta);
        if (!isLocal && DeferIfHeld(alive, identity))
        {
            return;
        }

        bool takesOver = false;
        if (!_byName.TryGetValue(alive.Node, out NodeRecord? node))
        {
            if (!IsAllowed(new IPAddress(alive.Addr)))
            {
                _context.Warn($"memberlist: Rejected node {alive.Node} ({Show(alive)}): {new IPAddress(alive.Addr)} is not allowed");
                return;
            }

            node = AddRecord(alive, identity);
        }
        else if (!node.HasAddress(alive.Addr, alive.Port) && !TryTakeOver(node, alive, identity, out takesOver))
        {
            return;
        }

        if (isLocal ? alive.Incarnation < node.Incarnation : alive.Incarnation <= node.Incarnation && !takesOver)
        {
            return;
        }

        CancelSuspicion(node);
        node.Claim = null;
        NodeState oldState = node.State;
        byte[]? oldMeta = node.Meta;
        if (isLocal && !bootstrap)
        {
            if (alive.Incarnation == node.Incarnation && SameBytes(alive.Meta, node.Meta) && SameBytes(alive.Vsn, node.Vsn))
            {
                return;
            }

            Refute(node, alive.Incarnation);
            _context.Warn($"memberlist: Refuting an alive message for '{alive.Node}' ({Show(alive)})");
        }
        else
        {
            _broadcasts.Queue(alive.Node, alive.Encode(), finished);
            TakeVersions(node, alive.Vsn);
            (node.Incarnation, node.Meta, node.Addr, node.Port) = (alive.Incarnation, alive.Meta, alive.Addr, alive.Port);
            HoldIdentity(node, identity);
            ChangeState(node, NodeState.Alive);
        }

        _counters = _counters with { Alive = _counters.Alive + 1 };
        if (oldState is NodeState.Dead or NodeState.Left)
        {
            _delegate.NotifyJoin(node);
        }
        else if (!SameBytes(oldMeta, node.Meta))
        {
            _delegate.NotifyUpdate(node);
        }
    }

    private void ApplySuspect(Suspect suspect)
    {
        if (!_byName.TryGetValue(suspect.Node, out NodeRecord? node) || suspect.Incarnation < node.Incarnation)
        {
            return;
        }

        if (node.Suspicion is { } running)
        {
            if (running.Confirm(suspect.From))
            {
                _broadcasts.Queue(suspect.Node, suspect.Encode());
            }

            return;
        }

        if (node.State != NodeState.Alive || (node == _local && HasWithdrawn))
        {
            return;
        }

        if (node == _local)
        {
            Refute(node, suspect.Incarnation);
            _context.Warn($"memberlist: Refuting a suspect message (from: {suspect.From})");
            return;
        }

        _counters = _counters with { Suspect = _counters.Suspect + 1 };
        _broadcasts.Queue(suspect.Node, suspect.Encode());
        node.Incarnation = suspect.Incarnation;
        ChangeState(node, NodeState.Suspect);
        StartSuspicion(node, suspect.From);
    }

    /// <summary>
    /// Tells a member that we have not suspected for long of its reported death, and gives it time to refute that. A leave without its
    /// intent waits too, because it may come from an earlier run of the member, or from another agent with its name.
    /// </summary>
    private void HearDead(Dead dead)
    {
        bool isExpected = dead.IsLeave && _delegate.IsLeaving(dead.Node);
        if (isExpected || Find(dead.Node) is not { IsDeadOrLeft: false } node || node == _local || dead.Incarnation < node.Incarnation)
        {
            ApplyDead(dead);
            return;
        }

        TimeSpan suspected = node.State == NodeState.Suspect ? _context.Now - node.StateChange : TimeSpan.Zero;
        if (suspected >= _options.RefutationTime)
        {
            ApplyDead(dead);
            return;
        }

        ReportedDeath pending = AwaitRefutation(node, dead, _options.RefutationTime - suspected);
        if (pending.TimesSent < MaxSendsOfReport)
        {
            pending.TimesSent++;
            SendPacket(node.Address, pending.Report.Encode(), node.ProtocolMax >= CrcProtocol);
        }
    }

    /// <summary>Keeps the report with the highest incarnation, and of those the member's own leave.</summary>
    private ReportedDeath AwaitRefutation(NodeRecord node, Dead dead, TimeSpan wait)
    {
        if (node.ReportedDeath is { } earlier && dead.Incarnation <= earlier.Report.Incarnation)
        {
            if (dead.IsLeave && dead.Incarnation == earlier.Report.Incarnation)
            {
                earlier.Report = dead;
            }

            return earlier;
        }

        node.ReportedDeath?.Deadline.Cancel();
        node.ReportedDeath = new ReportedDeath(dead, _context.After(wait, () =>
        {
            Dead report = node.ReportedDeath!.Report;
            node.ReportedDeath = null;
            ApplyDead(report);
        }));
        return node.ReportedDeath;
    }

    private void ApplyDead(Dead dead, Action? finished = null)
    {
        if (!_byName.TryGetValue(dead.Node, out NodeRecord? node) || dead.Incarnation < node.Incarnation)
        {
            return;
        }

        // A member that has said that it leaves has not failed, even if a suspicion ends before the wait for its refutation.
        if (!dead.IsLeave && node.ReportedDeath?.Report is { IsLeave: true } leave && leave.Incarnation >= dead.Incarnation)
        {
            dead = leave;
        }

        CancelSuspicion(node);
        if (node.IsDeadOrLeft || (node == _local && HasWithdrawn))
        {
            return;
        }

        if (node == _local && !_left)
        {
            Refute(node, dead.Incarnation);
            _context.Warn($"memberlist: Refuting a dead message (from: {dead.From})");
            return;
        }

        _counters = _counters with { Dead = _counters.Dead + 1 };

        // The others accept a new address only after this message, so the broadcast of that address must not replace it.
        // Those who have accepted it ignore the message for its lower incarnation.
        bool precedesMove = node.Claim?.Value.Incarnation > dead.Incarnation;
        _broadcasts.Queue(precedesMove ? null : dead.Node, dead.Encode(), finished);
        node.Incarnation = dead.Incarnation;
        ChangeState(node, dead.IsLeave ? NodeState.Left : NodeState.Dead);
        ReleaseIdentity(node);
        _delegate.NotifyLeave(node);
        if (node.Claim is { } claim)
        {
            node.Claim = null;
            ApplyAlive(claim.Value);
        }
    }

    /// <summary>
    /// Says that we are alive, above whatever number was held against us. This is also how a restarted member whose count
    /// begins too low gets past what its pool remembers of its former life.
    /// </summary>
    private void Refute(NodeRecord node, uint accusedIncarnation)
    {
        _incarnation = Math.Max(_incarnation + 1, accusedIncarnation + 1);
        node.Incarnation = _incarnation;
        _awareness.Apply(1);
        _broadcasts.Queue(node.Name, AliveOf(node).Encode());
    }

    private static Alive AliveOf(NodeRecord node) => new(node.Incarnation, node.Name, node.Addr, node.Port, node.Meta, node.Vsn);

    private bool IsAcceptable(in Alive alive, bool bootstrap)
    {
        if (alive.Addr.Length == 0)
        {
            _context.Warn($"memberlist: Ignoring an alive message for '{alive.Node}' without an address");
            return false;
        }

        byte[] vsn = alive.Vsn;
        if (vsn.Length >= 3 && (vsn[0] == 0 || vsn[1] == 0 || vsn[0] > vsn[1]))
        {
            _context.Warn(
                $"memberlist: Ignoring an alive message for '{alive.Node}' ({Show(alive)}) because protocol version(s) are wrong: {vsn[0]} <= {vsn[2]} <= {vsn[1]} should be >0");
            return false;
        }

        if (bootstrap || !_delegate.JudgesMembers)
        {
            return true;
        }

        string? refusal = vsn.Length < WireLimits.VersionBytes ? "Vsn is not present" : _delegate.RefuseAlive(alive);
        if (refusal is not null)
        {
            _context.Warn($"memberlist: ignoring alive message for '{alive.Node}' ({Show(alive)}): {refusal}");
        }

        return refusal is null;
    }

    private NodeRecord AddRecord(in Alive alive, string identity)
    {
        var node = new NodeRecord
        {
            Name = alive.Node, Addr = alive.Addr, Port = alive.Port, Meta = alive.Meta, Identity = identity, StateChange = _context.Now,
        };
        TakeVersions(node, alive.Vsn);

        // At a random place of the probing order: members that join together are not all probed together.
        _byName.Add(alive.Node, node);
        int place = _context.Random.Next(_nodes.Count);
        _nodes.Add(node);
        (_nodes[place], _nodes[^1]) = (_nodes[^1], _nodes[place]);
        return node;
    }

    /// <summary>Nearly all members have our own versions: these are kept once.</summary>
    private void TakeVersions(NodeRecord node, byte[] versions)
    {
        if (versions.Length >= WireLimits.VersionBytes)
        {
            ReadOnlySpan<byte> known = versions.AsSpan(0, WireLimits.VersionBytes);
            node.Vsn = known.SequenceEqual(_versions) ? _versions : known.ToArray();
        }
    }

    /// <summary>A name may move to another address only once its former owner is gone.</summary>
    private bool TryTakeOver(NodeRecord node, in Alive alive, string identity, out bool takesOver)
    {
        takesOver = false;
        if (!IsAllowed(new IPAddress(alive.Addr)))
        {
            _context.Warn(
                $"memberlist: Rejected IP update from {node.Address} to {Show(alive)} for node {alive.Node}: {new IPAddress(alive.Addr)} is not allowed");
            return false;
        }

        bool sameMember = node != _local && IsSameIdentity(node.Identity, identity);
        if (IsNameFree(node) || (sameMember && node.State == NodeState.Dead))
        {
            _context.Info($"memberlist: Updating address for left or failed node {node.Name} from {node.Address} to {Show(alive)}");
            takesOver = true;
            return true;
        }

        if (sameMember)
        {
            _context.Info($"memberlist: {node.Name} says that it has moved from {node.Address} to {Show(alive)}");
            Defer(alive, node);
            return false;
        }

        if (node.ReportedDeath is { Report.IsLeave: true })
        {
            _context.Info($"memberlist: {node.Name} ({Show(alive)}) is admitted when the member at {node.Address} has left");
            Defer(alive, node);
            return false;
        }

        _context.Error(
            $"memberlist: Conflicting address for {node.Name}. Mine: {node.Address} Theirs: {Show(alive)} Old state: {node.State.ToString().ToLowerInvariant()}");
        _delegate.NotifyConflict(node, alive);
        return false;
    }

    /// <summary>Whether any member may take the name to another address.</summary>
    private bool IsNameFree(NodeRecord node) => node.State switch
    {
        NodeState.Left => true,
        NodeState.Dead => _options.DeadNodeReclaimTime > TimeSpan.Zero && _context.Now - node.StateChange > _options.DeadNodeReclaimTime,
        _ => false,
    };

    /// <summary>Whether we know another member by this name at a different address.</summary>
    private bool HasMovedFrom(PushPullNode former) =>
        _byName.TryGetValue(former.Name, out NodeRecord? node)
        && node != _local
        && former.Port != 0
        && !node.HasAddress(former.Addr, former.Port);

    private void StartSuspicion(NodeRecord node, string from)
    {
        int expected = Suspicion.ConfirmationsExpected(_options.SuspicionMult, _nodes.Count);
        TimeSpan min = Suspicion.TimeoutMin(_options.SuspicionMult, _nodes.Count, _options.ProbeInterval);
        TimeSpan max = min * _options.SuspicionMaxTimeoutMult;
        Suspects = Suspects.SetItem(node.Name, _context.Now);
        node.Suspicion = new SuspicionTimer(_context, from, expected, min, max, confirmations =>
        {
            node.Suspicion = null;
            _context.Info(
                $"memberlist: Marking {node.Name} as failed, suspect timeout reached ({confirmations} peer confirmations)");
            ApplyDead(new Dead(node.Incarnation, node.Name, _self.Name));
        });
        if (_options.RefutationTime > TimeSpan.Zero)
        {
            node.Suspicion.RemindBeforeEnd(_options.RefutationTime, SendsOfSuspicion, () => TellSuspect(node, from));
        }
    }

    /// <summary>The member may have refuted in gossip that has missed us. So it gets the accusation, and answers us directly.</summary>
    /// <param name="accuser">The first one, and not us, so that another agent at this address does not count us as a confirmation.</param>
    private void TellSuspect(NodeRecord node, string accuser)
    {
        if (Suspects.Count <= MaxSuspectsToTell)
        {
            SendPacket(node.Address, new Suspect(node.Incarnation, node.Name, accuser).Encode(), node.ProtocolMax >= CrcProtocol);
        }
    }

    private void CancelSuspicion(NodeRecord node)
    {
        Suspects = Suspects.Remove(node.Name);
        node.Suspicion?.Cancel();
        node.Suspicion = null;
        node.ReportedDeath?.Deadline.Cancel();
        node.ReportedDeath = null;
    }

    private void ChangeState(NodeRecord node, NodeState state)
    {
        if (node.State != state)
        {
            (node.State, node.StateChange) = (state, _context.Now);
        }
    }

    private static bool SameBytes(byte[]? a, byte[]? b) => a.AsSpan().SequenceEqual(b);

    private static string Show(in Alive alive) =>
        new MemberAddress(new IPAddress(alive.Addr), alive.Port).ToString();
}
