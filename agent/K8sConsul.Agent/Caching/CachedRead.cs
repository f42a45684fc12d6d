namespace K8sConsul.Agent.Caching;

/// <summary>What the cache says to one caller.</summary>
/// <param name="Answer">A good one, or why there is none.</param>
/// <param name="IsHit">It was there when it was asked for: nothing had to be waited for.</param>
/// <param name="Age">How long the cluster may have said something else since.</param>
internal readonly record struct CachedRead(CachedAnswer Answer, bool IsHit, TimeSpan Age);
