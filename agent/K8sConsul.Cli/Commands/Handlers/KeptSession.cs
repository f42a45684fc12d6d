using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;
using K8sConsul.Timing;

namespace K8sConsul.Cli.Commands.Handlers;

/// <summary>A session that is renewed until it is closed, or has ended on the servers.</summary>
internal sealed class KeptSession
{
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan RenewalInterval = Ttl / 3;
    private static readonly TimeSpan RenewalRetry = TimeSpan.FromSeconds(1);

    private readonly PatientClient _client;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _closed = new();
    private readonly Task _renewal;
    private readonly Lock _lock = new();

    /// <summary>When the last successful renewal was sent. The servers count the TTL from a later moment.</summary>
    private long _renewed;
    private volatile bool _hasEnded;

    private KeptSession(PatientClient client, TimeProvider time, string id, long created)
    {
        _client = client;
        _time = time;
        Id = id;
        _renewed = created;
        _renewal = RenewAsync();
    }

    public string Id { get; }

    /// <summary>Whether a renewal has found that the servers no longer have the session.</summary>
    public bool HasEnded => _hasEnded;

    /// <summary>Whether a renewal is overdue, so that the session may have ended or may end soon.</summary>
    public bool IsOverdue => _time.GetElapsedTime(Volatile.Read(ref _renewed)) > RenewalInterval + RenewalRetry;

    /// <param name="client">How the agent is reached.</param>
    /// <param name="request">All but the time to live.</param>
    /// <param name="time">For the renewals.</param>
    /// <exception cref="ConsulException">The agent refused, or did not answer.</exception>
    public static async Task<KeptSession> OpenAsync(PatientClient client, SessionRequest request, TimeProvider time)
    {
        request.TTL = GoDuration.Format(Ttl);
        long sent = time.GetTimestamp();

        // Not cancelled: nobody could close a session whose ID has not arrived.
        ConsulReply<CreatedId> created = await client.SendAsync(SessionApi.Create(request), CancellationToken.None).ConfigureAwait(false);
        return new KeptSession(client, time, created.Value.ID, sent);
    }

    /// <summary>Completes when no renewal has succeeded for a whole TTL. From then on the servers may invalidate the session.</summary>
    public async Task AwaitExpiryAsync(CancellationToken cancellationToken)
    {
        while (Ttl - _time.GetElapsedTime(Volatile.Read(ref _renewed)) is { Ticks: > 0 } left)
        {
            await Task.Delay(TimerDelay.RoundUp(left), _time, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Renews the session now.</summary>
    /// <returns>False if it has ended.</returns>
    /// <exception cref="ConsulException">The agent refused, or did not answer.</exception>
    public async Task<bool> TryRenewAsync(CancellationToken cancellationToken)
    {
        long sent = _time.GetTimestamp();
        if ((await _client.SendAsync(SessionApi.Renew(Id), cancellationToken).ConfigureAwait(false)).Value is null)
        {
            _hasEnded = true;
            return false;
        }

        // Two renewals can overlap, and the older one can finish last.
        lock (_lock)
        {
            Volatile.Write(ref _renewed, Math.Max(_renewed, sent));
        }

        return true;
    }

    /// <summary>Ends it on the servers, and with it whatever it still locks.</summary>
    /// <exception cref="ConsulException">It was not reached, and ends when its time to live is over.</exception>
    public async Task CloseAsync()
    {
        await _closed.CancelAsync().ConfigureAwait(false);
        await _renewal.ConfigureAwait(false);
        _closed.Dispose();
        await _client.SendAsync(SessionApi.Destroy(Id), CancellationToken.None).ConfigureAwait(false);
    }

    private async Task RenewAsync()
    {
        TimeSpan pause = RenewalInterval;
        try
        {
            while (true)
            {
                await Task.Delay(pause, _time, _closed.Token).ConfigureAwait(false);
                try
                {
                    if (!await TryRenewAsync(_closed.Token).ConfigureAwait(false))
                    {
                        // It has ended: whoever uses its keys sees that there.
                        return;
                    }

                    pause = RenewalInterval;
                }
                catch (ConsulException)
                {
                    // It may live on until the agent answers again, or a leader is elected.
                    pause = RenewalRetry;
                }
            }
        }
        catch (OperationCanceledException) when (_closed.IsCancellationRequested)
        {
            // It is being closed.
        }
    }
}
