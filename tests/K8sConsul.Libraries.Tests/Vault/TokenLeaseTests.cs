using System.Text.Json;

namespace K8sConsul.Vault.Tests;

public sealed class TokenLeaseTests
{
    [Theory]
    [InlineData(31, 60)]
    [InlineData(60, 90)]
    public void A_lookup_moves_the_end_only_if_somebody_else_has_renewed_the_token(int secondsLeft, int expectedEnd)
    {
        DateTimeOffset start = DateTimeOffset.UnixEpoch;

        TokenLease lease = TokenLease.FromLookup(Lookup(60), start).Observed(Lookup(secondsLeft), start.AddSeconds(30));

        Assert.Equal(start.AddSeconds(expectedEnd), lease.End);

        static JsonElement Lookup(int ttl) => JsonElement.Parse($$"""{"expire_time": "set", "ttl": {{ttl}}, "creation_ttl": 60}""");
    }

    [Theory]
    [InlineData(false, 60, 60)]
    [InlineData(false, 40)]
    [InlineData(false, 40, 40, 40)]
    [InlineData(false, 40, 40, 30)]
    [InlineData(false, 40, 37, 60)]
    [InlineData(true, 40, 37)]
    [InlineData(true, 40, 40, 30, 27, 13)]
    [InlineData(true, 1, 0)]
    public void A_token_is_at_its_maximum_only_while_each_grant_is_shorter_than_the_last(bool isAtMaximum, params int[] grants)
    {
        TokenLease lease = TokenLease.FromLogin(Auth(60), DateTimeOffset.UnixEpoch);

        foreach (int grant in grants)
        {
            lease = lease.Renewed(Auth(grant), lease.DueAt!.Value);
        }

        Assert.Equal(isAtMaximum, lease.IsAtMaximum);
    }

    [Fact]
    public void A_period_above_the_limit_of_Vault_is_confirmed_within_seconds_and_then_renewed_halfway()
    {
        DateTimeOffset start = DateTimeOffset.UnixEpoch;
        var lookup = JsonElement.Parse("""{"expire_time": "set", "ttl": 3600, "period": 86400, "renewable": true}""");

        TokenLease first = TokenLease.FromLookup(lookup, start).Renewed(Auth(3600), start);
        TokenLease second = first.Renewed(Auth(3600), start.AddSeconds(3));

        Assert.Equal(start.AddSeconds(3), first.DueAt);
        Assert.Equal(start.AddSeconds(1803), second.DueAt);
        Assert.False(second.IsAtMaximum);
    }

    private static JsonElement Auth(int seconds) => JsonElement.Parse($$"""{"lease_duration": {{seconds}}, "renewable": true}""");
}
