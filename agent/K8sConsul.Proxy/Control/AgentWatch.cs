using System.Security.Cryptography;
using System.Text.Json;
using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Timing;

namespace K8sConsul.Proxy.Control;

/// <param name="isFresh">The agent may have restarted, so the query must not wait on an earlier index or hash.</param>
internal delegate Task WatchStep(ConsulClient client, bool isFresh, CancellationToken cancellationToken);

/// <summary>Repeats a call to the agent until it is stopped. A failure changes nothing that the proxy has.</summary>
internal sealed class AgentWatch(string name, AgentSession session)
{
    /// <summary>Finds an agent that vanished without closing the connection.</summary>
    private static readonly TimeSpan _responseMargin = TimeSpan.FromSeconds(15);

    /// <summary>Short, because the agent is local, and until it answers no intention arrives.</summary>
    private static readonly ExponentialBackoff _backoff = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(2));

    private readonly ProxyRuntime _runtime = session.Runtime;
    private volatile string? _error;

    /// <summary>The pause after a success. For blocking queries it only coalesces bursts of changes.</summary>
    public TimeSpan Interval { get; set; } = TimeSpan.FromMilliseconds(20);

    /// <summary>Whether a failure ends the watch with that exception.</summary>
    public Predicate<Exception>? IsFatal { get; init; }

    /// <summary>Is told the outcome of each attempt.</summary>
    public Job? Job { get; init; }

    /// <summary>Called after each attempt.</summary>
    public Action? Attempted { get; init; }

    /// <summary>Is told of successes, and of failures for the lack of a valid token.</summary>
    public LockoutDetector? Lockout { get; init; }

    /// <summary>Null unless the last attempt failed.</summary>
    public string? Error => _error;

    public async Task RunAsync(WatchStep step, CancellationToken stop)
    {
        for (int failures = 0; !stop.IsCancellationRequested;)
        {
            string? token = null;
            bool hasCredentials = false;
            try
            {
                token = await session.TokenAsync(stop);

                // A step may handle its own failures, so new options must not wait for one.
                ConsulClientOptions? options = session.Reread?.Invoke();
                using ConsulClient client = session.Connect(token);
                hasCredentials = true;
                for (bool isFresh = true; token == await session.TokenAsync(stop) && options == session.Reread?.Invoke(); isFresh = false)
                {
                    using (var deadline = new Deadline(session.WaitTime + _responseMargin, _runtime.Time, stop))
                    {
                        await step(client, isFresh, deadline.Token);
                    }

                    failures = 0;
                    Lockout?.ReportSuccess();
                    Report(error: null);
                    await Task.Delay(Interval, _runtime.Time, stop);
                }
            }
            catch (Exception failure) when (stop.IsCancellationRequested && IsExpected(failure))
            {
                return;
            }
            catch (Exception failure) when (IsFatal?.Invoke(failure) != true)
            {
                if (!IsExpected(failure))
                {
                    _runtime.ReportBug(failure);
                }

                session.ReportFailure(token, failure);
                Report(failure.Message);
                if (Lockout is not null && (!hasCredentials || session.IsRefused(token, failure)))
                {
                    await Lockout.ReportRefusalAsync(failure.Message, stop);
                }

                TimeSpan pause = _backoff.Pause(failures++) * (1 + _runtime.Random.NextDouble()) / 2;
                await Task.Delay(pause, _runtime.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private static bool IsExpected(Exception failure) => failure
        is ConsulException or OperationCanceledException or MeshFormatException or FormatException
            or JsonException or CryptographicException;

    private void Report(string? error)
    {
        if (error is not null && error != _error)
        {
            _runtime.Logger.AgentCallFailed(name, error);
        }
        else if (error is null && _error is not null)
        {
            _runtime.Logger.AgentCallRecovered(name);
        }

        _error = error;
        Job?.Record(error);
        Attempted?.Invoke();
    }
}
