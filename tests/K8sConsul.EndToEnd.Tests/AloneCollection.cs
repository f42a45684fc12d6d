namespace K8sConsul.EndToEnd.Tests;

/// <summary>
/// Tests that compile, use the ports that the documentation names, or use <see cref="AgentProcess.FastRaft"/>.
/// They run one after the other when all others are done.
/// </summary>
[CollectionDefinition(nameof(AloneCollection), DisableParallelization = true)]
public sealed class AloneCollection;
