using K8sConsul.Acl;
using K8sConsul.Agent.Acl;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Diagnostics;
using K8sConsul.Agent.Reporting;
using K8sConsul.Api.Tokens;
using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Tests.Reporting;

/// <summary>The secret of each token says what it permits. ACLs deny by default, and the anonymous token has no rules.</summary>
public sealed class TokenWatchTests
{
    private readonly JobBoard _board = new(new FakeTimeProvider());
    private long _namesNotFound;
    private long _servicesNotFound;

    [Theory]
    [InlineData("", "", 0, "")]
    [InlineData("", "", 2, "")]
    [InlineData("", "", 3, "dns")]
    [InlineData("anonymous", "", 0, "")]
    [InlineData("deleted", "", 9, "default")]
    [InlineData("", "deleted", 0, "dns")]
    [InlineData("no rules", "", 0, "default")]
    [InlineData("", "no rules", 0, "dns")]
    [InlineData("allowed by default", "", 9, "")]
    [InlineData("denies all", "one service", 9, "")]
    [InlineData("keys", "", 0, "")]
    [InlineData("keys", "", 9, "dns")]
    [InlineData("", "services without nodes", 0, "")] // It may be meant for virtual IPs.
    [InlineData("", "services without nodes", 9, "dns")]
    [InlineData("", "nodes without services", 9, "")]
    public async Task A_token_fails_if_it_permits_none_of_its_work(string byDefault, string dns, int namesNotFound, string failing)
    {
        _namesNotFound = namesNotFound;

        await Watch(byDefault, dns).CheckAsync(CancellationToken.None);

        Assert.Equal(failing, string.Join(' ', _board.Read().Jobs.Select(job => job.Subject)));
    }

    [Theory]
    [InlineData("nodes without services", "dns")]
    [InlineData("one service", "")]
    public async Task A_token_fails_if_services_are_asked_for_and_it_may_read_none(string dns, string failing)
    {
        (_namesNotFound, _servicesNotFound) = (3, 3);

        await Watch(byDefault: "", dns).CheckAsync(CancellationToken.None);

        Assert.Equal(failing, string.Join(' ', _board.Read().Jobs.Select(job => job.Subject)));
    }

    [Theory]
    [InlineData("", ErrorKind.NoDnsToken)]
    [InlineData("keys", ErrorKind.Denied)]
    public async Task The_error_says_whether_DNS_has_a_token(string dns, ErrorKind expected)
    {
        _namesNotFound = 3;

        await Watch(byDefault: "", dns).CheckAsync(CancellationToken.None);

        Assert.Equal(expected, ErrorKinds.Of(Assert.Single(_board.Read().Jobs).Error));
    }

    [Fact]
    public async Task Names_that_were_not_found_count_for_the_six_checks_of_a_minute()
    {
        TokenWatch watch = Watch(byDefault: "", dns: "");
        _namesNotFound = 3;
        List<int> failing = [];
        for (int check = 0; check < 7; check++)
        {
            await watch.CheckAsync(CancellationToken.None);
            failing.Add(_board.Read().Jobs.Count);
        }

        Assert.Equal([1, 1, 1, 1, 1, 1, 0], failing);
    }

    [Theory]
    [InlineData("deleted", true)]
    [InlineData("keys", false)]
    public async Task The_advice_for_a_deleted_DNS_token_covers_its_use_as_the_agent_token(string agent, bool isShared)
    {
        await Watch(byDefault: "", dns: "deleted", agent).CheckAsync(CancellationToken.None);

        string? advice = ErrorAdvice.For(JobKinds.Token.Name, Assert.Single(_board.Read().Jobs).Error);
        Assert.Equal(isShared, advice?.Contains("builtin/node", StringComparison.Ordinal) == true);
        Assert.Contains("builtin/dns", advice, StringComparison.Ordinal);
    }

    private TokenWatch Watch(string byDefault, string dns, string agent = "")
    {
        AclConfig config = new ConfigLoader(ConfigHost.System()).Load(new ConfigInputs { DevMode = true }).Config!.Acl;
        var tokens = new AgentTokens(config, dataDirectory: "");
        tokens.Set(AgentTokenKind.Default, byDefault);
        tokens.Set(AgentTokenKind.Dns, dns);
        tokens.Set(AgentTokenKind.Agent, agent);
        return new TokenWatch(tokens, new Resolver(), () => (_namesNotFound, _servicesNotFound), _board);
    }

    private sealed class Resolver : ITokenResolver
    {
        public ValueTask<Authorizer?> ResolveAsync(string secret, CancellationToken cancellationToken) => new(secret switch
        {
            "deleted" => null,
            "allowed by default" => Authorizer.Compile([], allowsByDefault: true, secret),
            "denies all" => With(AclRule.All(AclResource.Node, AclAccess.Deny)),
            "keys" => With(AclRule.All(AclResource.Key, AclAccess.Read)),
            "one service" =>
                With(AclRule.One(AclResource.Service, "web", AclAccess.Read), AclRule.One(AclResource.Node, "n1", AclAccess.Read)),
            "services without nodes" => With(AclRule.All(AclResource.Service, AclAccess.Read)),
            "nodes without services" => With(AclRule.All(AclResource.Node, AclAccess.Read)),
            _ => With(),
        });

        public Task WaitForChangeAsync(string secret, Authorizer? known, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        private static Authorizer With(params AclRule[] rules) => Authorizer.Compile(rules, allowsByDefault: false, "accessor");
    }
}
