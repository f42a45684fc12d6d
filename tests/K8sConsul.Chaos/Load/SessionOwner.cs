using K8sConsul.Chaos.Checks;
using K8sConsul.Chaos.Cluster;

namespace K8sConsul.Chaos.Load;

/// <summary>Creates a session with a TTL, renews it a few times, waits for it to expire, and starts again. It uses any agent.</summary>
internal sealed class SessionOwner(int seed, AgentCluster cluster, Recorder recorder)
{
    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(300);

    private readonly Random _random = new(seed);

    public List<SessionHistory> Sessions { get; } = [];

    /// <param name="renewing">Ends the creating and renewing.</param>
    /// <param name="cancellationToken">Ends the wait for the last session's expiry.</param>
    public async Task RunAsync(CancellationToken renewing, CancellationToken cancellationToken)
    {
        using var ports = new AgentPorts(cluster);
        while (!renewing.IsCancellationRequested)
        {
            int seconds = _random.Next(4, 9);
            string body = FormattableString.Invariant($$"""{"Node":"{{Client.Node}}","NodeChecks":[],"TTL":"{{seconds}}s"}""");
            TimeSpan invoked = recorder.Now;
            HttpAnswer answer = await ports.SendAsync(ports.Choose(_random), "PUT", "/v1/session/create", body);
            recorder.Count("session create, with a TTL", answer.IsOk ? Outcome.Ok : Outcome.Unknown, isWrite: true);
            if (answer.IsOk)
            {
                string id = answer.Json.GetProperty("ID").GetString()!;
                var created = new SessionHistory(id, TimeSpan.FromSeconds(seconds), [(invoked, recorder.Now)], FoundGone: null);
                Sessions.Add(await FollowAsync(ports, created, renewing, cancellationToken));
            }

            await Task.Delay(_pollInterval, CancellationToken.None);
        }
    }

    private async Task<SessionHistory> FollowAsync(
        AgentPorts ports, SessionHistory session, CancellationToken renewing, CancellationToken cancellationToken)
    {
        int wanted = _random.Next(1, 12);
        while (session.FoundGone is null && !cancellationToken.IsCancellationRequested)
        {
            await Task.Delay(_pollInterval, CancellationToken.None);
            TimeSpan left = SessionChecker.GuaranteedUntil(session.Ttl, session.Renewals) - recorder.Now;
            bool isDue = left > TimeSpan.Zero && left < session.Ttl * 2 / 3;
            bool renews = isDue && session.Renewals.Count < wanted && !renewing.IsCancellationRequested;
            session = renews ? await RenewAsync(ports, session) : await ReadAsync(ports, session);
        }

        return session;
    }

    private async Task<SessionHistory> RenewAsync(AgentPorts ports, SessionHistory session)
    {
        TimeSpan invoked = recorder.Now;
        HttpAnswer answer = await ports.SendAsync(ports.Choose(_random), "PUT", "/v1/session/renew/" + session.Id);
        recorder.Count("session renew", answer.Status is 200 or 404 ? Outcome.Ok : Outcome.Unknown, isWrite: false);
        return answer.Status switch
        {
            200 => session with { Renewals = [.. session.Renewals, (invoked, recorder.Now)] },
            404 => session with { FoundGone = recorder.Now },
            _ => session,
        };
    }

    private async Task<SessionHistory> ReadAsync(AgentPorts ports, SessionHistory session)
    {
        HttpAnswer answer = await ports.SendAsync(ports.Choose(_random), "GET", $"/v1/session/info/{session.Id}?consistent");
        recorder.Count("session read", answer.IsOk ? Outcome.Ok : Outcome.Failed, isWrite: false);
        return answer.IsOk && answer.Json.GetArrayLength() == 0 ? session with { FoundGone = recorder.Now } : session;
    }
}
