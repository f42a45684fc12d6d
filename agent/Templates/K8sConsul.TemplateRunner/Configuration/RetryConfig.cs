namespace K8sConsul.TemplateRunner.Configuration;

/// <summary>When and how often a failed request is repeated.</summary>
public sealed record RetryConfig
{
    public bool Enabled { get; init; } = true;

    /// <summary>Repeats before the run is given up; 0 for ever. 12.</summary>
    public int Attempts { get; init; } = 12;

    /// <summary>Before the first repeat; doubled each time. 250 ms.</summary>
    public TimeSpan Backoff { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>The longest pause; zero for no limit. 1 min.</summary>
    public TimeSpan MaxBackoff { get; init; } = TimeSpan.FromMinutes(1);

    /// <param name="settings">What is configured.</param>
    /// <param name="block">The path of the block, such as <c>consul.retry.</c>.</param>
    internal static RetryConfig Read(SettingMap settings, string block)
    {
        var defaults = new RetryConfig();
        return new RetryConfig
        {
            Enabled = settings.Flag(block + "enabled", defaults.Enabled),
            Attempts = settings.Number(block + "attempts", defaults.Attempts),
            Backoff = settings.Duration(block + "backoff", defaults.Backoff),
            MaxBackoff = settings.Duration(block + "max_backoff", defaults.MaxBackoff),
        };
    }
}
