using System.Net;
using K8sConsul.Gossip.Wire;

namespace K8sConsul.Gossip;

/// <summary>
/// What this node does when a peer lists a rival: another member with our identity. A rival that does not respond is our own previous
/// run. If it responds, both ask the same witnesses whom they list, and the loser withdraws until the winner stops responding.
/// </summary>
/// <remarks>
/// A node that has withdrawn responds to no probe, refutes nothing and does not announce its leave. So members that had admitted it, as
/// in a partition, declare it failed and admit the winner, and nothing that it says about the common name is applied to the winner.
/// </remarks>
internal sealed partial class Memberlist
{
    /// <summary>Each witness sends its whole member list.</summary>
    private const int WitnessCountMax = 5;

    /// <summary>Pings in a row that the winner must miss. The failure detector of the other members takes longer than these.</summary>
    private const int MissedPingsMax = 3;

    /// <summary>Probe intervals without a vote after one that we won. A rival of an earlier release never withdraws.</summary>
    private const int VotePauseIntervals = 10;

    private TimeSpan _nextVoteAt;

    public IdentityConflict? Conflict { get; private set; }

    public bool HasWithdrawn => Conflict is { IsRefused: true };

    /// <param name="listed">The members in a peer's state.</param>
    /// <param name="asked">The peer, if we began the exchange.</param>
    /// <param name="wasMerged">False if the merge rule refused the list.</param>
    private void LookForRival(IReadOnlyList<PushPullNode> listed, MemberAddress? asked, bool wasMerged)
    {
        if (Conflict is not null || _left || _context.Now < _nextVoteAt || FindRival(listed) is not { } rival)
        {
            return;
        }

        Conflict = rival;
        bool isNewcomer = asked is not null && !AnyoneElseAlive();
        PingRival(rival, responds =>
        {
            if (responds)
            {
                Vote(rival, ChooseWitnesses(listed), isNewcomer, wasMerged);
                return;
            }

            Conflict = null;
            if (!wasMerged && asked is { } peer)
            {
                // The join was refused because of our previous run. A routine exchange skips only that member.
                ExchangeWith(peer, peer.ToString());
            }
        });
    }

    private IdentityConflict? FindRival(IReadOnlyList<PushPullNode> listed)
    {
        foreach (PushPullNode node in listed)
        {
            if (IsReachable(node) && HasOurIdentity(node) && !IsUs(node))
            {
                return new IdentityConflict(node.Name, AddressOf(node), IsRefused: false);
            }
        }

        return null;
    }

    private void PingRival(IdentityConflict rival, Action<bool> done)
    {
        uint sequence = NextSequence();
        OpenStream(rival.Address, new Ping(sequence, rival.Name, Source).Encode(), _options.ProbeInterval, (message, _) =>
            done(message is [(byte)MessageType.Ack, ..] && Ack.Decode(message.AsSpan(1)).SeqNo == sequence));
    }

    /// <summary>From our members and the peer's, so that rivals in two halves of a pool choose the same ones.</summary>
    private List<MemberAddress> ChooseWitnesses(IReadOnlyList<PushPullNode> listed)
    {
        List<PushPullNode> others = [.. LocalNodes().Concat(listed).Where(node => IsReachable(node) && !HasOurIdentity(node))];
        List<PushPullNode> preferred = others.FindAll(node => _delegate.IsPreferredWitness(node.Meta));
        return
        [
            .. (preferred.Count > 0 ? preferred : others)
                .OrderBy(static node => node.Name, StringComparer.Ordinal)
                .Select(AddressOf)
                .Distinct()
                .Take(WitnessCountMax),
        ];
    }

    /// <param name="wasMerged">False after a refused join. An exchange with the rival would then merge the two pools after all.</param>
    private void Vote(IdentityConflict rival, List<MemberAddress> witnesses, bool isNewcomer, bool wasMerged) =>
        CollectVotes(witnesses, votes =>
        {
            if (votes.IsLost(isNewcomer, _local.Address, rival.Address))
            {
                Withdraw(rival, witnesses);
                return;
            }

            Conflict = null;
            _nextVoteAt = _context.Now + (VotePauseIntervals * _options.ProbeInterval);
            if (wasMerged)
            {
                // The loser withdraws only after its own vote, and would otherwise wait until it happens to pick a peer that lists us.
                ExchangeWith(rival.Address, rival.Name);
            }
        });

    /// <summary>A witness that does not respond has no vote.</summary>
    private void CollectVotes(List<MemberAddress> witnesses, Action<IdentityVotes> done)
    {
        IdentityVotes votes = default;
        int pending = witnesses.Count;
        if (pending == 0)
        {
            done(votes);
            return;
        }

        foreach (MemberAddress witness in witnesses)
        {
            ReadMembers(witness, listed =>
            {
                bool listsUs = listed.Any(node => IsReachable(node) && IsUs(node));
                votes = votes.Add(listsUs, listsRival: FindRival(listed) is not null);
                if (--pending == 0)
                {
                    done(votes);
                }
            });
        }
    }

    private void Withdraw(IdentityConflict rival, List<MemberAddress> witnesses)
    {
        if (rival.Name == _self.Name)
        {
            // Members that had admitted us will soon suspect the name. The winner refutes that in advance.
            SendPacket(rival.Address, new Suspect(_local.Incarnation, _self.Name, _self.Name).Encode(), addCrc: false);
        }

        Conflict = rival with { IsRefused = true };
        WatchRival(rival, witnesses, missed: 0);
    }

    private void WatchRival(IdentityConflict rival, List<MemberAddress> witnesses, int missed)
    {
        if (missed < MissedPingsMax)
        {
            _context.After(
                _options.ProbeInterval,
                () => PingRival(rival, responds => WatchRival(rival, witnesses, responds ? 0 : missed + 1)));
        }
        else if (!_left)
        {
            // This is only a claim: each member still checks for itself that the holder is gone.
            Conflict = null;
            Refute(_local, _incarnation);
            foreach (MemberAddress witness in witnesses)
            {
                ExchangeWith(witness, witness.ToString());
            }
        }
    }

    /// <summary>A ping for our previous address may be delivered to us, and must not count as the response of a rival.</summary>
    private bool IgnoresPing(in Ping ping) =>
        HasWithdrawn || (ping.Source.IsAddress && ping.Source.Node == _self.Name && _local.HasAddress(ping.Source.Addr, ping.Source.Port));

    private bool IsReachable(PushPullNode node) =>
        node is { State: NodeState.Alive or NodeState.Suspect, Addr.Length: > 0 } && IsAllowed(new IPAddress(node.Addr));

    private bool HasOurIdentity(PushPullNode node) => IsSameIdentity(_local.Identity, IdentityOf(node.Name, node.Meta));

    private bool IsUs(PushPullNode node) => node.Name == _self.Name && _local.HasAddress(node.Addr, PortOf(node));

    private MemberAddress AddressOf(PushPullNode node) => new(new IPAddress(node.Addr), PortOf(node));
}
