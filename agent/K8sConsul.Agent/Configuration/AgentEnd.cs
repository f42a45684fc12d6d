namespace K8sConsul.Agent.Configuration;

public enum AgentEnd
{
    /// <summary>Exit code 0.</summary>
    Left,

    /// <summary>Exit code 1.</summary>
    Failed,
}
