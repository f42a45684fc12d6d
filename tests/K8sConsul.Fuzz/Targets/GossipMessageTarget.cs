using K8sConsul.Gossip.Wire;
using K8sConsul.MessagePack;

namespace K8sConsul.Fuzz;

/// <summary>Round trips of single messages, and of their compression. A member passes on what it has read, so peers must accept it.</summary>
internal static class GossipMessageTarget
{
    public static void Run(byte[] input)
    {
        Require.RoundTrip(input, Rewrite, failure => failure is GossipFormatException or MsgPackFormatException);
        Require.That(Lzw.Decompress(Lzw.Compress(input), input.Length + 1).AsSpan().SequenceEqual(input), "compression changed the bytes");
    }

    /// <summary>Captured traffic, and each message inside it.</summary>
    public static IEnumerable<byte[]> Seeds() =>
        TestData.Vectors("gossip.jsonl", "consul_gossip.jsonl", "derived.jsonl").SelectMany(WithInnerMessages);

    private static IEnumerable<byte[]> WithInnerMessages(byte[] message) => [message, .. Unwrap(message).SelectMany(WithInnerMessages)];

    private static IEnumerable<byte[]> Unwrap(byte[] message)
    {
        try
        {
            return message switch
            {
                [(byte)MessageType.HasCrc, _, _, _, _, .. var body] => [body],
                [(byte)MessageType.Compress, .. var body] => [Compression.Unwrap(body, WireLimits.StreamInflatedBytesMax)],
                [(byte)MessageType.Compound, .. var body] => CompoundPacket.Decode(body, out _).Select(part => body[part]),
                [(byte)MessageType.PushPull, .. var body] => [[(byte)MessageType.User, .. PushPullState.Decode(body).UserState]],
                _ => [],
            };
        }
        catch (Exception failure) when (failure is GossipFormatException or MsgPackFormatException)
        {
            // Some of the vectors are malformed on purpose.
            return [];
        }
    }

    private static byte[] Rewrite(byte[] message) => message switch
    {
        [(byte)MessageType.Ping, .. var body] => Ping.Decode(body).Encode(),
        [(byte)MessageType.IndirectPing, .. var body] => IndirectPing.Decode(body).Encode(),
        [(byte)MessageType.Ack, .. var body] => Ack.Decode(body).Encode(),
        [(byte)MessageType.Nack, .. var body] => Nack.Decode(body).Encode(),
        [(byte)MessageType.Suspect, .. var body] => Suspect.Decode(body).Encode(),
        [(byte)MessageType.Alive, .. var body] => Alive.Decode(body).Encode(),
        [(byte)MessageType.Dead, .. var body] => Dead.Decode(body).Encode(),
        [(byte)MessageType.Error, .. var body] => ErrorMessage.Decode(body).Encode(),
        [(byte)MessageType.PushPull, .. var body] => PushPullState.Decode(body).Encode(),
        [(byte)MessageType.User, .. var body] => [(byte)MessageType.User, .. RewriteSerf(body)],
        _ => message,
    };

    private static byte[] RewriteSerf(byte[] message) => message switch
    {
        [(byte)SerfMessageType.Leave, .. var body] => LeaveIntent.Decode(body).Encode(),
        [(byte)SerfMessageType.Join, .. var body] => JoinIntent.Decode(body).Encode(),
        [(byte)SerfMessageType.PushPull, .. var body] => SerfPushPull.Decode(body).Encode(),
        [(byte)SerfMessageType.UserEvent, .. var body] => UserEventMessage.Decode(body).Encode(),
        [(byte)SerfMessageType.Query, .. var body] => QueryMessage.Decode(body).Encode(),
        [(byte)SerfMessageType.QueryResponse, .. var body] => QueryResponseMessage.Decode(body).Encode(),
        [(byte)SerfMessageType.Relay, .. var body] => RelayMessage.Decode(body).Encode(),
        _ => message,
    };
}
