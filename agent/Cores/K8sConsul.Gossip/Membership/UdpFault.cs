namespace K8sConsul.Gossip;

/// <summary>How UDP fails at this member, while TCP works.</summary>
public enum UdpFault
{
    None,

    /// <summary>No packet of any member arrives.</summary>
    NothingArrives,

    /// <summary>Packets arrive, but no member responds to ours.</summary>
    NobodyResponds,

    /// <summary>Some of the packets to or from several members are lost.</summary>
    Lossy,
}
