using K8sConsul.Go;

namespace K8sConsul.Agent.Configuration;

/// <summary>An agent could not do what it was told.</summary>
public sealed class AgentFailedException : UserErrorException
{
    public AgentFailedException(string message)
        : base(message)
    {
    }

    public AgentFailedException(string message, Exception inner)
        : base(message, inner)
    {
    }
}
