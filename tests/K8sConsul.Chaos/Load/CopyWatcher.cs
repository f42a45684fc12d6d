using K8sConsul.Chaos.Checks;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Contracts.Watches;

namespace K8sConsul.Chaos.Load;

/// <summary>
/// Keeps a copy of a prefix with the class that templates and watches use, and compares it with <c>?recurse</c> after each read. Each
/// request goes to another agent, so that cursors and pages move between servers.
/// </summary>
internal sealed class CopyWatcher : IDisposable
{
    /// <summary>Far below the number of keys, so that they change between the pages.</summary>
    public const int PageSize = 40;

    private const int ReadsPerToken = 20;

    private static readonly TimeSpan _pause = TimeSpan.FromMilliseconds(200);

    private readonly Random _random;
    private readonly KeyCopy _copy;

    /// <summary>For each token, a client of each agent.</summary>
    private readonly ConsulClient[][] _clients;

    private int _token;
    private volatile List<KvPair> _keys = [];

    /// <param name="prefix">What it follows.</param>
    /// <param name="addresses">Of the agents' HTTP APIs.</param>
    /// <param name="tokens">A change between them is a change of the caller's rights.</param>
    /// <param name="seed">For the choice of agents and tokens.</param>
    public CopyWatcher(string prefix, IReadOnlyList<string> addresses, IReadOnlyList<string> tokens, int seed)
    {
        Prefix = prefix;
        _random = new Random(seed);
        _clients = [.. tokens.Select(token => addresses.Select(address => Connect(address, token)).ToArray())];
        _copy = new KeyCopy(prefix, SendAsync, TimeProvider.System) { PageSize = PageSize, FallbackTime = TimeSpan.FromSeconds(5) };
    }

    public string Prefix { get; }

    public CopyBug Bug { get; init; }

    public IReadOnlyList<KvPair> Keys => _keys;

    /// <summary>The first difference from <c>?recurse</c>, if there was any.</summary>
    public string? Violation { get; private set; }

    /// <summary>How often the whole copy could be compared, because the prefix had not changed meanwhile.</summary>
    public int WholeComparisons { get; private set; }

    /// <summary>How many responses had changes instead of all keys.</summary>
    public int ChangeResponses { get; private set; }

    public static ConsulClient Connect(string address, string token) =>
        ConsulClient.TryCreate(new ConsulClientOptions { Address = address, Token = token }, out string error)
            ?? throw new ChaosException(error);

    /// <summary>Follows the prefix with blocking queries until it is cancelled.</summary>
    public async Task RunAsync(bool allowStale, CancellationToken cancellationToken)
    {
        // The wait is longer than any limit of the run, so that its end cannot hide a missed wake-up.
        var options = new QueryOptions { AllowStale = allowStale, WaitTime = TimeSpan.FromMinutes(10) };
        ulong index = 0;
        try
        {
            while (true)
            {
                if (_random.Next(ReadsPerToken) == 0)
                {
                    UseNextToken();
                    index = 0;
                }

                index = await TryReadAsync(options with { WaitIndex = index }, cancellationToken);
                await Task.Delay(_pause, cancellationToken);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The load has ended.
        }
    }

    public void UseNextToken() => _token = (_token + 1) % _clients.Length;

    /// <summary>Reads the present keys without waiting.</summary>
    /// <returns>Whether the whole copy was compared.</returns>
    public async Task<bool> TryCatchUpAsync()
    {
        int before = WholeComparisons;
        await TryReadAsync(new QueryOptions { RequireConsistent = true }, CancellationToken.None);
        return WholeComparisons > before;
    }

    public void Dispose()
    {
        foreach (ConsulClient client in _clients.SelectMany(clients => clients))
        {
            client.Dispose();
        }
    }

    /// <returns>The index of the copy, or 0 if a request has failed, as many do during faults.</returns>
    private async Task<ulong> TryReadAsync(QueryOptions options, CancellationToken cancellationToken)
    {
        try
        {
            (KeyUpdate update, QueryMeta meta) = await _copy.ReadAsync(options, cancellationToken);
            _keys = update.Keys;
            ConsulRequest<List<KvPair>> list = KvApi.List(Prefix, new QueryOptions { RequireConsistent = true });
            (List<KvPair> listing, QueryMeta listed) = await AnyAgent().SendAsync(list, cancellationToken);
            Violation ??= CopyChecker.Compare(update.Keys, meta.LastIndex, listing, listed.LastIndex);
            WholeComparisons += listed.LastIndex <= meta.LastIndex ? 1 : 0;
            return meta.LastIndex;
        }
        catch (ConsulException)
        {
            return 0;
        }
    }

    private async ValueTask<ConsulReply<KvChanges?>> SendAsync(
        ConsulRequest<KvChanges?> request, TimeSpan wait, CancellationToken cancellationToken)
    {
        ConsulReply<KvChanges?> reply = await AnyAgent().SendAsync(request, wait, cancellationToken);
        if (reply.Value is not { Cursor.Length: > 0 } page)
        {
            return reply;
        }

        ChangeResponses += page.Full ? 0 : 1;
        return reply with { Value = Plant(page) };
    }

    private KvChanges Plant(KvChanges page) => Bug switch
    {
        CopyBug.LostDeletions => page with { Deleted = [] },
        CopyBug.LostEntries when !page.Full => page with { Entries = [] },
        CopyBug.LostReset => page with { Full = false },
        CopyBug.LostPages => page with { More = false },
        _ => page,
    };

    private PatientClient AnyAgent() =>
        new(_clients[_token][_random.Next(_clients[_token].Length)], TimeProvider.System) { Grace = TimeSpan.FromSeconds(5) };
}
