using K8sConsul.MessagePack;
using K8sConsul.State.Codec;
using K8sConsul.State.Commands;

namespace K8sConsul.State;

/// <summary>The part of the <see cref="Schema"/> that holds the mesh CA.</summary>
internal sealed class CaTables
{
    public static StateCommand ReadCommand(CommandType type, ref MsgPackReader reader) => type switch
    {
        CommandType.AgentCa => new AgentCaCommand(AgentCaCodec.Read(ref reader)),
        _ => throw new MsgPackFormatException($"command type {(byte)type} is unknown to this version"),
    };
}
