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
}
