namespace K8sConsul.Chaos.Checks;

/// <summary>The life of a key with a TTL, as its owner saw it. A slow request can hide a violation, but cannot cause one.</summary>
/// <param name="Written">When the last acknowledged write was sent. The leader has read its clock after that.</param>
/// <param name="FoundGone">When a later response first said that the key does not exist; null if none did.</param>
internal sealed record ExpiringKey(string Key, TimeSpan Ttl, TimeSpan Written, int Renewals, TimeSpan? FoundGone)
{
    private string Description => $"key {Key} with a TTL of {Ttl.TotalSeconds:0} s was written at {Written.TotalSeconds:0.000} s";

    public string? CheckNotEarly() =>
        FoundGone is { } gone && gone < Written + Ttl ? $"{Description}, and was gone at {gone.TotalSeconds:0.000} s" : null;

    public string? CheckExpired() => FoundGone is null ? $"{Description}, and never expired" : null;
}
