using K8sConsul.Go;

namespace K8sConsul.Hcl;

/// <summary>Leaves the recursion of a parser; it never leaves this assembly.</summary>
internal sealed class HclRefusedException : UserErrorException
{
    public HclRefusedException(string message)
        : base(message)
    {
    }

    public HclRefusedException(SourcePosition position, string message)
        : base($"At {position}: {message}")
    {
    }

    /// <summary>Where the message does not say it itself.</summary>
    public SourcePosition Position { get; init; }
}
