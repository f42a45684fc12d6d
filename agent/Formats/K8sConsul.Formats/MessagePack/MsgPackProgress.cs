namespace K8sConsul.MessagePack;

/// <summary>How far <see cref="MsgPackMeasure"/> has walked into an incomplete value. The default is the start of a value.</summary>
public readonly struct MsgPackProgress
{
    internal MsgPackProgress(long position, long valuesLeft)
    {
        Position = position;
        ValuesLeft = valuesLeft;
    }

    /// <summary>Where the next nested value begins; 0 before the first byte.</summary>
    internal long Position { get; }

    /// <summary>Values still to come, whatever they are nested in.</summary>
    internal long ValuesLeft { get; }
}
