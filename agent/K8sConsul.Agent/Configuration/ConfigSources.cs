namespace K8sConsul.Agent.Configuration;

/// <summary>What it takes to read the configuration again.</summary>
public sealed record ConfigSources(ConfigLoader Loader, ConfigInputs Inputs);
