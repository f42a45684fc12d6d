using K8sConsul.Chaos.Checks;

namespace K8sConsul.Chaos.Tests;

/// <summary>The session has a TTL of 10 s. Its creation was sent at second 0, and acknowledged at second 1.</summary>
public sealed class SessionCheckerTests
{
    [Theory]
    [InlineData(9.9, true)]
    [InlineData(10, false)]
    public void The_ttl_counts_from_the_request_that_created_the_session(double gone, bool isEarly) =>
        Assert.Equal(isEarly, SessionChecker.CheckNotEarly(Session(gone)) is not null);

    [Theory]
    [InlineData(21.9, true)]
    [InlineData(22, false)]
    public void Each_timely_renewal_restarts_the_ttl_from_its_request(double gone, bool isEarly) =>
        Assert.Equal(isEarly, SessionChecker.CheckNotEarly(Session(gone, (5, 9), (12, 14))) is not null);

    [Fact]
    public void A_renewal_that_is_acknowledged_late_promises_nothing() =>
        Assert.Null(SessionChecker.CheckNotEarly(Session(13, (9, 11), (11, 12))));

    [Fact]
    public void A_session_that_stays_is_found()
    {
        Assert.Contains("never expired", SessionChecker.CheckExpired(Session(gone: null)));
        Assert.Null(SessionChecker.CheckNotEarly(Session(gone: null)));
        Assert.Null(SessionChecker.CheckExpired(Session(500)));
    }

    private static SessionHistory Session(double? gone, params (double Invoked, double Returned)[] renewals) => new(
        "id",
        Second(10),
        [(Second(0), Second(1)), .. renewals.Select(renewal => (Second(renewal.Invoked), Second(renewal.Returned)))],
        gone is { } at ? Second(at) : null);

    private static TimeSpan Second(double second) => TimeSpan.FromSeconds(second);
}
