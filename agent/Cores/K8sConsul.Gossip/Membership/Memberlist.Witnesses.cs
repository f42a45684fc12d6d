using K8sConsul.Gossip.Wire;

namespace K8sConsul.Gossip;

/// <summary>Asks other members whether they can reach some members, by the indirect pings that every release and Consul answer.</summary>
internal sealed partial class Memberlist
{
    /// <summary>A witness needs one probe timeout before it sends a nack. The rest is for busy machines.</summary>
    private const int WitnessTimeoutMult = 4;

    /// <summary>Has a few random members ping each target. The result changes nobody's state.</summary>
    /// <param name="targets">At least one. They may be failed or forgotten.</param>
    /// <param name="done">Called once: with null when each target has a nack and none an ack, or else with the reason.</param>
    public void ConfirmUnreachable(IReadOnlyList<Member> targets, Action<string?> done)
    {
        HashSet<string> names = new(targets.Select(static target => target.Name), StringComparer.Ordinal);
        List<NodeRecord> witnesses = RandomNodes(
            _options.IndirectChecks,
            node => node != _local && node.State == NodeState.Alive && node.ProtocolMax >= NackProtocol && !names.Contains(node.Name));
        if (witnesses.Count == 0)
        {
            done("no other member is alive");
            return;
        }

        TimeSpan timeout = _options.ProbeTimeout * WitnessTimeoutMult;
        var sequences = new List<uint>();
        TimerEntry? expiry = null;
        expiry = _context.After(timeout, () => Finish("no other member has responded"));
        foreach (Member target in targets)
        {
            uint sequence = NextSequence();
            sequences.Add(sequence);
            ExpectAck(sequence, timeout, (in _, _) => Finish($"another member reaches {target.Name}"), () => Nacked(target));
            byte[] request = new IndirectPing(sequence, target.Ip.GetAddressBytes(), target.Port, target.Name, Nack: true, Source).Encode();
            foreach (NodeRecord witness in witnesses)
            {
                SendDirected(witness.Address, request);
            }
        }

        // A nack takes a whole probe timeout, so the ack of another witness would have arrived before it.
        void Nacked(Member target)
        {
            names.Remove(target.Name);
            if (names.Count == 0)
            {
                Finish(reason: null);
            }
        }

        void Finish(string? reason)
        {
            expiry?.Cancel();
            sequences.ForEach(ForgetAck);
            done(reason);
        }
    }
}
