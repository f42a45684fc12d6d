using System.Net.Http.Headers;
using k8s.Authentication;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Election;
using K8sConsul.Controllers.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Controllers.Tests.Election;

/// <summary>Copies of a program that want one lease, and how many of them work.</summary>
internal sealed class Copies(FakeApiServer server) : IAsyncDisposable
{
    public const string Lease = "apis/coordination.k8s.io/v1/namespaces/default/leases/worker";

    private readonly Lock _lock = new();
    private readonly List<string> _working = [];
    private readonly List<Copy> _all = [];

    /// <summary>The names of those that work now.</summary>
    public string Working
    {
        get
        {
            lock (_lock)
            {
                return string.Join(' ', _working);
            }
        }
    }

    /// <summary>How many worked at the same time at most.</summary>
    public int Most { get; private set; }

    /// <param name="ends">When the work ends by itself. Null: when it is told to.</param>
    public Copy Start(string name, Task? ends = null)
    {
        var copy = new Copy(server, name, leading => WorkAsync(name, ends ?? Task.Delay(Timeout.Infinite, leading), leading));
        _all.Add(copy);
        return copy;
    }

    /// <summary>A copy that is gone at once: it renews and releases nothing more.</summary>
    public void Kill(Copy copy)
    {
        _all.Remove(copy);
        copy.Api.Dispose();
        SetWorking(copy.Name, isWorking: false);
    }

    /// <summary>Lets time pass second by second; each copy finishes what it has to do in one.</summary>
    public async Task PassAsync(int seconds)
    {
        for (int second = 0; second < seconds; second++)
        {
            foreach (Copy copy in _all)
            {
                await copy.PassSecondAsync();
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Copy copy in _all)
        {
            await copy.StopAsync();
            copy.Api.Dispose();
        }
    }

    private async Task WorkAsync(string name, Task ends, CancellationToken leading)
    {
        SetWorking(name, isWorking: true);
        await using CancellationTokenRegistration stopped = leading.Register(() => SetWorking(name, isWorking: false));
        await ends.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        SetWorking(name, isWorking: false);
    }

    private void SetWorking(string name, bool isWorking)
    {
        lock (_lock)
        {
            _working.Remove(name);
            if (isWorking)
            {
                _working.Add(name);
                Most = Math.Max(Most, _working.Count);
            }
        }
    }
}

/// <summary>One process with a clock and a connection of its own.</summary>
internal sealed class Copy : ITokenProvider
{
    /// <summary>The pause that stands for a request without an answer.</summary>
    private static readonly TimeSpan Never = TimeSpan.FromDays(40);

    private readonly CancellationTokenSource _stop = new();

    /// <summary>A pause arms its timer before it can be cancelled. The clock must not pass the request's timeout in between.</summary>
    private readonly Lock _beginningPause = new();

    public Copy(FakeApiServer server, string name, Func<CancellationToken, Task> work)
    {
        Name = name;
        Api = server.Connect(name, this);
        Running = new LeaderElection(Api, TestServices.Namespace, "worker", name, Time, NullLogger.Instance).RunAsync(work, _stop.Token);
    }

    public string Name { get; }

    public KubeApi Api { get; }

    public TimerSpy Time { get; } = new();

    public Task<bool> Running { get; }

    /// <summary>Whether new requests stay without an answer.</summary>
    public bool IsHung { get; set; }

    /// <summary>Ends when nothing more happens in this process before its clock moves.</summary>
    public async Task RestAsync() => await await Task.WhenAny(Running, Time.UntilArmedAsync(LeaseRule.Retry, Never));

    public Task PassSecondAsync()
    {
        lock (_beginningPause)
        {
            Time.Advance(TimeSpan.FromSeconds(1));
        }

        return RestAsync();
    }

    public async Task<bool> StopAsync()
    {
        IsHung = false;
        await _stop.CancelAsync();
        return await Running.WaitAsync(Eventually.Timeout);
    }

    async Task<AuthenticationHeaderValue> ITokenProvider.GetAuthenticationHeaderAsync(CancellationToken cancellationToken)
    {
        if (IsHung)
        {
            await PauseAsync(cancellationToken);
        }

        return new AuthenticationHeaderValue("Bearer", Name);
    }

    private Task PauseAsync(CancellationToken cancellationToken)
    {
        lock (_beginningPause)
        {
            return Task.Delay(Never, Time, cancellationToken);
        }
    }
}
