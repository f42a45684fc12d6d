namespace K8sConsul.Gossip;

/// <summary>What an agent is told when its node ID is in use, whether gossip or the catalog refuses it.</summary>
public static class NodeIdTexts
{
    /// <param name="holder">The name of the member that has the ID.</param>
    /// <param name="address">Its gossip address.</param>
    public static string InUse(string holder, MemberAddress address) =>
        $"the node ID is in use by the running agent {holder} at {address}, and is free only once that agent stops responding. "
        + "If this machine is a copy of that one, stop this agent, empty its data directory, "
        + "give it a node name and a node ID of its own, and start it again";
}
