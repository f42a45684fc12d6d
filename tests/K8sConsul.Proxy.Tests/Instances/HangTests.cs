using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Upstreams;

namespace K8sConsul.Proxy.Tests.Instances;

/// <summary>What a load balancer concludes from abandoned calls and from latencies.</summary>
public sealed class HangTests
{
    private static readonly TimeSpan _quick = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(1);
    private static readonly RequestKind _item = new(1);
    private static readonly RequestKind _poll = new(2);

    private readonly ManualTime _time = new();
    private readonly Backend _suspect = new("a");
    private readonly Backend _sibling = new("b");
    private readonly LoadBalancer<Backend> _balancer;

    public HangTests()
    {
        _balancer = new LoadBalancer<Backend>(new OutlierPolicy(), _time, new Random(1), announce: (_, _) => { });
        _balancer.Update([(_suspect, 1), (_sibling, 1)]);
    }

    [Fact]
    public void Five_abandoned_calls_that_a_sibling_answers_eject() =>
        Assert.Equal(5, RoundsUntilEjected(_ => Abandon(_suspect, _item), _ => Respond(_sibling, _item)));

    [Fact]
    public void So_do_calls_of_many_kinds() =>
        Assert.Equal(9, RoundsUntilEjected(round => Abandon(_suspect, new(100 + round)), round => Respond(_sibling, new(200 + round))));

    [Fact]
    public void Long_polls_do_not_eject_even_if_one_instance_gets_them_all() =>
        Assert.Null(RoundsUntilEjected(_ => Abandon(_suspect, _poll), _ => Respond(_sibling, _item)));

    [Fact]
    public void Calls_that_a_sibling_leaves_unanswered_too_do_not_eject() =>
        Assert.Null(RoundsUntilEjected(_ => Abandon(_suspect, _poll), _ => Abandon(_sibling, _poll), _ => Respond(_sibling, _poll)));

    [Fact]
    public void A_caller_that_would_hardly_have_waited_for_a_sibling_does_not_eject() =>
        Assert.Null(RoundsUntilEjected(_ => Abandon(_suspect, _item), _ => Respond(_sibling, _item, _patience * 0.6)));

    [Fact]
    public void An_instance_that_answers_others_is_not_ejected() =>
        Assert.Null(RoundsUntilEjected(_ => Abandon(_suspect, _item), _ => Respond(_sibling, _item), _ => Respond(_suspect, _poll)));

    [Fact]
    public void A_busy_instance_is_ejected_only_after_a_second_of_silence() =>
        Assert.Equal(21, RoundsUntilEjected(_ => Abandon(_suspect, _item, _quick * 10), _ => Respond(_sibling, _item, TimeSpan.Zero)));

    [Fact]
    public void A_caller_that_ends_many_long_polls_at_once_does_not_eject()
    {
        TimeSpan hour = TimeSpan.FromHours(1);
        _time.Advance(hour);
        Enumerable.Range(100, 10).ToList().ForEach(kind => _balancer.NoteAbandoned(_suspect, new Call(new RequestKind(kind), hour)));

        Assert.Null(RoundsUntilEjected(_ => Respond(_sibling, _item)));
    }

    /// <param name="cycle">P is a long poll that is abandoned, and a dot the same request with a quick response.</param>
    [Theory]
    [InlineData(2, "P.")]
    [InlineData(2, "P..")]
    [InlineData(3, "P..")]
    [InlineData(4, "P.")]
    [InlineData(5, "P....")]
    public void A_caller_whose_long_polls_are_in_step_with_round_robin_does_not_eject(int instances, string cycle)
    {
        _balancer.Update([.. Enumerable.Range(0, instances).Select(index => (new Backend($"{index}"), 1))]);

        Assert.Null(RoundsUntilEjected(round => MakeCall(isAnswered: _ => cycle[round % cycle.Length] == '.')));
    }

    /// <summary>Five calls must count, each by a later response of the sibling. The swap of turns puts two before one response.</summary>
    [Fact]
    public void Round_robin_loses_six_calls_to_one_of_two_instances_that_hangs()
    {
        int lost = 0;

        Assert.NotNull(RoundsUntilEjected(_ => lost += MakeCall(isAnswered: backend => backend == _sibling) ? 0 : 1));
        Assert.Equal(6, lost);
    }

    [Fact]
    public void Peak_EWMA_avoids_a_slow_or_failing_instance_and_tries_it_again()
    {
        Respond(_suspect, _item, _quick * 9.5);
        Respond(_sibling, _item);
        Assert.Equal(9, PicksUntilSuspect());

        _time.Advance(TimeSpan.FromSeconds(30));
        Respond(_sibling, _item);
        Assert.Equal(0, PicksUntilSuspect());

        _balancer.NoteFailure(_suspect, default, "status 500");
        _balancer.NoteRefusal(_suspect);
        Assert.Equal(1, PicksUntilSuspect());
    }

    /// <summary>The calls stay open meanwhile, so that the load of the sibling grows.</summary>
    private int PicksUntilSuspect()
    {
        var config = new LoadBalancerConfig { Policy = LoadBalancerPolicies.PeakEwma };
        while (_balancer.Pick(config, hash: null, excluded: null, includeEjected: false) == _sibling)
        {
            Assert.InRange(_sibling.Active, 1, 100);
        }

        int picks = _sibling.Active;
        _sibling.Active = 0;
        _suspect.Active = 0;
        return picks;
    }

    /// <returns>Null if a hundred rounds do not eject the suspect.</returns>
    private int? RoundsUntilEjected(params Action<int>[] steps)
    {
        for (int round = 1; round <= 100; round++)
        {
            Array.ForEach(steps, step => step(round));
            if (_balancer.Inspect().Where(state => state.EjectedFor > TimeSpan.Zero).ToArray() is [var ejected])
            {
                Assert.Same(_suspect, ejected.Backend);
                return round;
            }
        }

        return null;
    }

    private bool MakeCall(Func<Backend, bool> isAnswered)
    {
        Backend chosen = _balancer.Pick(config: null, hash: null, excluded: null, includeEjected: false)!;
        _balancer.Release(chosen);
        if (isAnswered(chosen))
        {
            Respond(chosen, _item);
            return true;
        }

        Abandon(chosen, _item);
        return false;
    }

    private void Abandon(Backend backend, RequestKind kind, TimeSpan? waited = null)
    {
        _time.Advance(waited ?? _patience);
        _balancer.NoteAbandoned(backend, new Call(kind, waited ?? _patience));
    }

    private void Respond(Backend backend, RequestKind kind, TimeSpan? latency = null) =>
        _balancer.NoteResponse(backend, new Call(kind, latency ?? _quick));
}
