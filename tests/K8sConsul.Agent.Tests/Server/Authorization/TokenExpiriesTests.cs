using K8sConsul.Server.Acl;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;

namespace K8sConsul.Server.Tests.Authorization;

public sealed class TokenExpiriesTests
{
    private readonly StoreLog _log = new();

    [Theory]
    [SearchedData(1)]
    [InlineData(2)]
    public void It_finds_what_a_scan_of_all_tokens_finds(int seed)
    {
        var random = new Random(seed);
        DateTimeOffset now = DateTimeOffset.UnixEpoch.AddDays(1);
        var expiries = new TokenExpiries(static token => token.Local);
        for (int step = 0; step < 1000; step++)
        {
            string id = $"token-{random.Next(120)}";
            DateTimeOffset? expiry = random.Next(4) == 0 ? null : now.AddSeconds(random.Next(-3, 4));
            var token = new TokenRecord { AccessorId = id, SecretId = id, Local = random.Next(4) > 0, ExpirationTime = expiry };
            _log.Apply(random.Next(3) == 0 ? new AclDeleteCommand(CommandType.AclTokenDelete, [id]) : new AclSetCommand(token));
            if (random.Next(3) == 0)
            {
                StateSnapshot state = _log.Store.Current;
                IEnumerable<TokenRecord> scanned = state.AclTokens().Tokens.Where(one => one.Local && one.IsExpiredAt(now));
                Assert.Equal(scanned.OrderBy(static one => one.ExpirationTime), expiries.ExpiredIn(state, now));
            }
        }
    }

    [Fact]
    public void A_login_costs_one_visit_however_many_tokens_there_are()
    {
        int visits = 0;
        var expiries = new TokenExpiries(_ => ++visits > 0);
        DateTimeOffset now = DateTimeOffset.UnixEpoch.AddDays(1);
        for (int login = 0; login < 1000; login++)
        {
            _log.Apply(new AclSetCommand(new TokenRecord { AccessorId = $"a{login}", SecretId = $"s{login}", ExpirationTime = now }));
            Assert.NotEmpty(expiries.ExpiredIn(_log.Store.Current, now).Take(1));
        }

        Assert.Equal(1000, visits);
    }
}
