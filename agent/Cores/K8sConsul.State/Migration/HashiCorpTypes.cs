using K8sConsul.State.Commands;

namespace K8sConsul.State.Migration;

/// <summary>The record types that only HashiCorp's Consul writes. The numbers are those of its <c>structs.MessageType</c>.</summary>
public static class HashiCorpTypes
{
    public const CommandType LegacyAcl = (CommandType)4;
    public const CommandType NetworkArea = (CommandType)10;
    public const CommandType ChunkingState = (CommandType)29;
    public const CommandType FederationState = (CommandType)30;
    public const CommandType SystemMetadata = (CommandType)31;
    public const CommandType VirtualIp = (CommandType)32;
    public const CommandType FreeVirtualIp = (CommandType)33;
    public const CommandType KindServiceName = (CommandType)34;
    public const CommandType Peering = (CommandType)35;
    public const CommandType PeeringTrustBundle = (CommandType)38;
    public const CommandType PeeringSecrets = (CommandType)40;
    public const CommandType Resource = (CommandType)42;
    public const CommandType FeatureGates = (CommandType)45;

    /// <summary>Records that servers derive from other data, or need only while they run.</summary>
    public static bool IsBookkeeping(CommandType type) =>
        type is ChunkingState or FederationState or SystemMetadata or VirtualIp or FreeVirtualIp or KindServiceName;
}
