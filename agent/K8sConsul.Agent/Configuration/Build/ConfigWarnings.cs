namespace K8sConsul.Agent.Configuration;

/// <summary>Collects the warnings while a configuration is loaded.</summary>
internal sealed class ConfigWarnings
{
    private readonly List<string> _all = [];
    private readonly HashSet<string> _losses = new(StringComparer.Ordinal);

    public IReadOnlyList<string> All => _all;

    /// <inheritdoc cref="ConfigOutcome.Losses"/>
    public IReadOnlySet<string> Losses => _losses;

    public void Add(string warning) => _all.Add(warning);

    /// <summary>Adds a warning that the configuration asks for something that the agent runs without.</summary>
    public void AddLoss(string warning)
    {
        _all.Add(warning);
        _losses.Add(warning);
    }
}
