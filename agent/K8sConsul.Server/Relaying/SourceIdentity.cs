using System.Collections.Concurrent;
using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Server.Relaying;

/// <summary>Finds the addresses of the source that lead elsewhere. Their "not found" would pass for data. Thread-safe.</summary>
/// <param name="expected">The Raft addresses of HashiCorp's servers in our gossip pool. Without any, each cluster is accepted.</param>
internal sealed class SourceIdentity(SourceClient source, Func<IReadOnlyCollection<string>> expected, ApiSource self, TimeProvider time)
{
    private const string NotConsul = "it does not respond as the HTTP API of Consul does";

    private static readonly TimeSpan _validity = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<Uri, Check> _checks = new();

    /// <summary>Requests share a check while it runs, and for some time if it has passed.</summary>
    /// <exception cref="NotConnectedException">The address must not be used.</exception>
    public async Task RequireAsync(Uri address, CancellationToken cancellationToken)
    {
        if (!_checks.TryGetValue(address, out Check? check)
            || check.Fault is { IsCompletedSuccessfully: true, Result: not null }
            || (check.IsBeforeJoin && expected().Count > 0)
            || time.GetElapsedTime(check.Started) > _validity)
        {
            check = new Check(time.GetTimestamp(), IsBeforeJoin: expected().Count == 0, FindFaultAsync(address));
            _checks[address] = check;
        }

        if (await check.Fault.WaitAsync(cancellationToken).ConfigureAwait(false) is { } fault)
        {
            throw new NotConnectedException(fault);
        }
    }

    private async Task<string?> FindFaultAsync(Uri address)
    {
        // Their servers answer this without a token and without a leader.
        ApiQuery stale = ApiQuery.Of([new("stale", string.Empty)]);
        var request = new ApiRequest { Method = "GET", Path = "/v1/status/peers", Query = stale, Source = self };
        try
        {
            using ApiResponse response = await source.SendToAsync(address, request, CancellationToken.None).ConfigureAwait(false);
            if (response.Status != 200)
            {
                return $"it responds to {request.Path} with the status {response.Status}";
            }

            string[] peers = [.. GoJsonParser.Parse(response.Body.Span).Items.Select(static peer => peer.Text)];
            if (peers.Length == 0)
            {
                return "it knows no Raft peers";
            }

            IReadOnlyCollection<string> servers = expected();
            return servers.Count == 0 || peers.Intersect(servers, StringComparer.Ordinal).Any()
                ? null
                : "it belongs to another cluster than HashiCorp's servers in this gossip pool; correct migration.source";
        }
        catch (IOException failure)
        {
            return failure.Message;
        }
        catch (Exception failure) when (failure is GoJsonException or ApiRefusedException)
        {
            return NotConsul;
        }
    }

    /// <param name="IsBeforeJoin">The pool had no server to compare with.</param>
    private sealed record Check(long Started, bool IsBeforeJoin, Task<string?> Fault);
}
