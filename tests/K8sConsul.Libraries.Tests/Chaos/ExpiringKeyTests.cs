using K8sConsul.Chaos.Checks;

namespace K8sConsul.Chaos.Tests;

/// <summary>The key has a TTL of 10 s, and its last write was sent at second 5.</summary>
public sealed class ExpiringKeyTests
{
    [Theory]
    [InlineData(14.9, true, false)]
    [InlineData(15.0, false, false)]
    [InlineData(null, false, true)]
    public void A_key_that_goes_early_or_never_is_found(double? gone, bool isEarly, bool stays)
    {
        TimeSpan? foundGone = gone is { } second ? TimeSpan.FromSeconds(second) : null;
        var key = new ExpiringKey("k", TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(5), Renewals: 1, foundGone);

        Assert.Equal((isEarly, stays), (key.CheckNotEarly() is not null, key.CheckExpired() is not null));
    }
}
