using K8sConsul.Mesh;
using K8sConsul.Server.Acl.Login;
using K8sConsul.State.Acl;

namespace K8sConsul.Server.Tests.Acl;

public sealed class PendingLoginsTests
{
    private const int Capacity = 4;

    private readonly ManualTime _time = new();
    private readonly PendingLogins _logins;

    public PendingLoginsTests() => _logins = new PendingLogins(_time, Capacity);

    [Fact]
    public void A_state_works_once_and_for_ten_minutes()
    {
        string used = Begin("a");
        string late = Begin("a");
        _time.Advance(TimeSpan.FromMinutes(9));
        Assert.NotNull(_logins.Take(used));
        Assert.Null(_logins.Take(used));

        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Null(_logins.Take(late));
    }

    [Fact]
    public void A_flood_from_one_address_displaces_only_its_own_logins()
    {
        string before = Begin("a");
        List<string> flood = [.. Enumerable.Range(0, 100).Select(_ => Begin("flood"))];
        string during = Begin("b");
        flood.AddRange(Enumerable.Range(0, 100).Select(_ => Begin("flood")));

        Assert.NotNull(_logins.Take(before));
        Assert.NotNull(_logins.Take(during));
        Assert.Equal(Capacity - 2, flood.Count(state => _logins.Take(state) is not null));
    }

    [Fact]
    public void After_a_flood_from_many_addresses_the_newest_logins_remain()
    {
        List<string> states = [.. Enumerable.Range(0, 100).Select(at => Begin($"client-{at}"))];
        Assert.Equal(states[^Capacity..], states.FindAll(state => _logins.Take(state) is not null));
    }

    [Fact]
    public void Expired_logins_make_room_before_the_logins_of_a_busy_address()
    {
        Begin("a");
        _time.Advance(PendingLogins.Lifetime);
        List<string> states = [.. Enumerable.Range(0, Capacity).Select(_ => Begin("load balancer"))];
        Assert.All(states, state => Assert.NotNull(_logins.Take(state)));
    }

    [Fact]
    public void The_method_is_stored_only_when_all_servers_implement_it() =>
        Assert.Equal(FormatVersion.Release21, new AuthMethodRecord { Name = "m", Type = "oidc" }.RequiredVersion());

    private string Begin(string client)
    {
        var login = new PendingLogin { MethodName = "m", MethodIndex = 1, RedirectUri = "http://localhost/" };
        _time.Advance(TimeSpan.FromMilliseconds(1));
        _logins.Add(login, client);
        return login.State;
    }
}
