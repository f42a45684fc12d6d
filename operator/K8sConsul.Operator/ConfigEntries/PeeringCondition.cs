using K8sConsul.Contracts.Model;

namespace K8sConsul.Operator.ConfigEntries;

/// <summary>The condition Active of a PeeringAcceptor or a PeeringDialer: the state of its peering in Consul. Pure.</summary>
public sealed record PeeringCondition(string Reason, string Message)
{
    public const string Type = "Active";

    public bool IsActive => Reason == Type;

    /// <param name="peering">Null if Consul has none for the resource.</param>
    internal static PeeringCondition Of(Peering? peering)
    {
        const string StartOver =
            $"raise the annotation {PeeringRequest.VersionAnnotation} of the acceptor, and give the dialer its new token";
        return peering?.State switch
        {
            null => new("NotEstablished", "there is no peering; the condition Synced says why"),
            "PENDING" => new("Pending", "the peer has not used the token yet"),
            "ACTIVE" => new(Type, "the peering is established"),
            "FAILING" => new(
                "Failing",
                $"the peer does not answer at {string.Join(", ", peering.PeerServerAddresses ?? [])}. If it has moved, {StartOver}"),
            "TERMINATED" => new("Terminated", $"the peer has deleted the peering. To start over, {StartOver}"),
            var other => new("Unknown", $"the peering is in the state {other}"),
        };
    }
}
