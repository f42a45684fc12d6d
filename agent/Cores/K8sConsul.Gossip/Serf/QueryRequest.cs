namespace K8sConsul.Gossip;

/// <summary>A query to all members of the pool.</summary>
internal sealed record QueryRequest
{
    public required string Name { get; init; }

    public ReadOnlyMemory<byte> Payload { get; init; }

    /// <summary>0 to 5: answers also come by way of that many other members.</summary>
    public byte RelayFactor { get; init; }
}
