using K8sConsul.Contracts.Client;

namespace K8sConsul.Cli.Commands.Locks;

/// <summary>The keys are no lock, or the agent could not be asked. The message is that of HashiCorp's client.</summary>
internal sealed class LockException : Exception
{
    public LockException(string message)
        : base(message)
    {
    }

    /// <param name="operation">What was tried.</param>
    /// <param name="failure">What came of it.</param>
    public LockException(string operation, ConsulException failure)
        : base($"{operation}: {failure.Message}", failure)
    {
        // No answer, or the one that agents give without a leader.
        MayPass = failure.StatusCode is 0 or 500;
        IsOverload = failure.StatusCode is 429 or 502 or 503 or 504;
    }

    /// <summary>The same may succeed in a moment.</summary>
    public bool MayPass { get; }

    /// <summary>The agent, or a proxy in front of it, cannot serve the request at present.</summary>
    public bool IsOverload { get; }
}
