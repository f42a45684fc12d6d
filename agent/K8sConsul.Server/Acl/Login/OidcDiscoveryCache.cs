namespace K8sConsul.Server.Acl.Login;

/// <summary>
/// Shares discovery documents between logins. Anybody can start a login, and a flood of them must not reach the provider: there is at
/// most one request to each provider at a time, and its result is reused.
/// </summary>
internal sealed class OidcDiscoveryCache(TimeProvider time)
{
    private static readonly TimeSpan DocumentLifetime = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan FailureLifetime = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();

    /// <summary>The keys come from stored auth methods, which bounds their number.</summary>
    private readonly Dictionary<(string Url, string Authorities), Fetch> _fetches = [];

    public Task<OidcDiscovery> GetAsync(JwtSettings settings, CancellationToken cancellationToken)
    {
        (string, string) key = (settings.DiscoveryUrl, settings.DiscoveryAuthorities);
        lock (_gate)
        {
            if (!_fetches.TryGetValue(key, out Fetch? fetch) || IsOutdated(fetch))
            {
                foreach ((string, string) outdated in _fetches.Where(entry => IsOutdated(entry.Value)).Select(static e => e.Key).ToList())
                {
                    _fetches.Remove(outdated);
                }

                // Other callers wait for the same request, so this caller must not cancel it. It has a timeout of its own.
                Task<OidcDiscovery> result =
                    Task.Run(() => OidcDiscovery.FetchAsync(settings, CancellationToken.None), CancellationToken.None);
                fetch = new Fetch(result, time.GetTimestamp());
                _fetches[key] = fetch;
            }

            return fetch.Result.WaitAsync(cancellationToken);
        }
    }

    private bool IsOutdated(Fetch fetch) => fetch.Result.IsCompleted
        && time.GetElapsedTime(fetch.StartedAt) >= (fetch.Result.IsCompletedSuccessfully ? DocumentLifetime : FailureLifetime);

    private sealed record Fetch(Task<OidcDiscovery> Result, long StartedAt);
}
