using K8sConsul.Agent.Diagnostics;
using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Agent.Diagnostics.Serving;

namespace K8sConsul.Agent.Tests.Diagnostics;

public sealed class SharedDiagnosesTests
{
    private readonly ManualTime _time = new();
    private readonly SharedDiagnoses _shared;
    private Task _reading = Task.CompletedTask;
    private int _made;

    public SharedDiagnosesTests() => _shared = new SharedDiagnoses(_time);

    [Fact]
    public async Task Callers_with_one_token_share_a_diagnosis_for_five_seconds()
    {
        var reading = new TaskCompletionSource();
        _reading = reading.Task;
        Task<DiagnosisReport?>[] callers = [.. Enumerable.Range(0, 50).Select(_ => GetAsync("a"))];
        reading.SetResult();

        Assert.NotNull(Assert.Single((await Task.WhenAll(callers).InTimeAsync()).Distinct()));

        _time.Advance(TimeSpan.FromSeconds(5));
        await GetAsync("a").InTimeAsync();
        Assert.Equal(2, _made);
    }

    [Fact]
    public async Task Another_token_gets_its_own_diagnosis_after_a_pause()
    {
        DiagnosisReport? first = await GetAsync("a", duration: TimeSpan.FromMilliseconds(300)).InTimeAsync();

        Task<DiagnosisReport?> second = GetAsync("b");

        Assert.Equal(1, _made);
        await _time.AdvanceWhenArmedAsync(TimeSpan.FromMilliseconds(600));
        Assert.NotSame(first, await second.InTimeAsync());
    }

    [Fact]
    public async Task An_older_diagnosis_is_served_during_the_turn_of_another_token()
    {
        DiagnosisReport? first = await GetAsync("a").InTimeAsync();
        _time.Advance(TimeSpan.FromSeconds(20));
        var reading = new TaskCompletionSource();
        _reading = reading.Task;
        Task other = GetAsync("b");

        Assert.Same(first, await GetAsync("a").InTimeAsync());

        reading.SetResult();
        await other.InTimeAsync();
    }

    [Fact]
    public async Task A_known_token_waits_behind_only_one_of_many_new_ones()
    {
        await GetAsync("a").InTimeAsync();
        _time.Advance(TimeSpan.FromMinutes(1));
        var reading = new TaskCompletionSource();
        _reading = reading.Task;
        Task[] invented = [.. Enumerable.Range(0, 20).Select(number => GetAsync($"invented-{number}"))];
        Task<DiagnosisReport?> known = GetAsync("a");

        reading.SetResult();
        await _time.AdvanceWhenArmedAsync(TimeSpan.FromMilliseconds(200));
        await _time.AdvanceWhenArmedAsync(TimeSpan.FromMilliseconds(200));

        Assert.NotNull(await known.InTimeAsync());
        Assert.Equal(4, _made);
        Assert.False(invented[^1].IsCompleted);
    }

    private Task<DiagnosisReport?> GetAsync(string token, TimeSpan duration = default)
    {
        return _shared.GetAsync(token, DiagnoseAsync, TestContext.Current.CancellationToken);

        async Task<DiagnosisReport> DiagnoseAsync()
        {
            Interlocked.Increment(ref _made);
            await _reading;
            _time.Advance(duration);
            using var observer = new Observer(new AbsentAgent(), Observer.DefaultTimeout, new ManualTime());
            return new DiagnosisReport(Diagnosis.Of(await observer.ObserveAsync(), skipped: []));
        }
    }

    private sealed class AbsentAgent : IAgentReader
    {
        public Task<Observed<byte[]>> ReadAsync(AgentRead read, CancellationToken cancellationToken) =>
            Task.FromResult(new Observed<byte[]>(null, new Gap(GapKind.NoResponse, "absent")));
    }
}
