namespace K8sConsul.TemplateRunner.Watching;

/// <param name="Index">Of the last answer; zero returns at once.</param>
/// <param name="AllowStale">Any server may answer.</param>
/// <param name="Watched">How many dependencies are asked for in all.</param>
internal readonly record struct FetchRequest(ulong Index, bool AllowStale, int Watched)
{
    /// <summary>See <see cref="WatchSettings.IsOnce"/>.</summary>
    public bool IsOnce { get; init; }
}
