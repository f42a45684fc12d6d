namespace K8sConsul.Operator.Planning;

/// <summary>How far gossip is encrypted. Members of adjacent stages can communicate.</summary>
public enum GossipStage
{
    Off,

    /// <summary>Members have the key and accept encrypted messages, but send plain text.</summary>
    Accept,

    /// <summary>Members send encrypted messages, and still accept plain text.</summary>
    Send,

    /// <summary>Members drop plain text.</summary>
    On,
}
