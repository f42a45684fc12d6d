namespace K8sConsul.Cli.Commands.Cluster;

/// <summary>What the user says about the machine. An empty text leaves a value to the configuration.</summary>
/// <param name="ConfigFolders">All that the agent reads, in its order. The enrolment is stored in the last one.</param>
internal sealed record MachineOptions(IReadOnlyList<string> ConfigFolders)
{
    public string DataDirectory { get; init; } = string.Empty;

    public string Node { get; init; } = string.Empty;

    public string Bind { get; init; } = string.Empty;

    public IReadOnlyList<string> RetryJoin { get; init; } = [];
}
