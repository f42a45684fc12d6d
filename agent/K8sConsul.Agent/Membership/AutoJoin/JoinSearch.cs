using System.Collections.Concurrent;
using K8sConsul.Gossip;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Membership.AutoJoin;

/// <summary>
/// Joins every address that the configuration names, for a server that must know whether there is a cluster. An ordinary join tries the
/// addresses one after the other and is content with one, so a silent address could hide the cluster behind it.
/// </summary>
internal sealed class JoinSearch(GossipPool pool, TimeProvider time, ILogger logger)
{
    /// <summary>Long enough for servers that were started together, and shorter than the time that a request waits for a leader.</summary>
    public static readonly TimeSpan DurationMax = TimeSpan.FromSeconds(5);

    /// <summary>For each entry of the configuration. A provider can return a thousand addresses.</summary>
    private const int ParallelJoinsMax = 32;

    private static readonly ExponentialBackoff _backoff = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(1));

    private readonly JoinTargets _targets = new(time, logger);
    private readonly ConcurrentDictionary<MemberAddress, bool> _joined = new();

    /// <summary>Returns when all addresses have responded and the pool has another server, or after <see cref="DurationMax"/>.</summary>
    public async Task RunAsync(IEnumerable<string> entries, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(DurationMax, time, cancellationToken);
        CancellationToken ended = deadline.Token;
        try
        {
            // A lookup that waits for a name server does not end with its token.
            await Task.WhenAll(entries.Select(entry => FollowAsync(entry, ended))).WaitAsync(ended).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            // The ordinary join goes on trying the other addresses, and logs why they fail.
        }
    }

    private async Task FollowAsync(string entry, CancellationToken cancellationToken)
    {
        for (int attempt = 0; !await JoinAllAsync(entry, cancellationToken).ConfigureAwait(false); attempt++)
        {
            await Task.Delay(_backoff.Pause(attempt), time, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <returns>Whether the entry stands for some addresses, and all of them have responded.</returns>
    private async Task<bool> JoinAllAsync(string entry, CancellationToken cancellationToken)
    {
        (IReadOnlyList<string> targets, _) = await _targets.FindAsync("LAN", [entry], cancellationToken).ConfigureAwait(false);
        List<string> errors = [];
        List<MemberAddress> addresses = [];
        foreach (string target in targets)
        {
            addresses.AddRange(await pool.ResolveAsync(target, errors, cancellationToken).ConfigureAwait(false));
        }

        var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelJoinsMax, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(addresses.Where(address => !_joined.ContainsKey(address)), options, JoinAsync).ConfigureAwait(false);
        return errors.Count == 0 && addresses.Count > 0 && addresses.TrueForAll(_joined.ContainsKey);
    }

    private async ValueTask JoinAsync(MemberAddress address, CancellationToken cancellationToken)
    {
        JoinResult result = await pool.JoinAsync([address.ToString()], ignoreOldEvents: true, cancellationToken).ConfigureAwait(false);

        // An address that has led back to this server, or to a client agent that is still alone, may lead to a server at the next attempt.
        if (result.Succeeded && pool.Members.All.Any(IsAnotherLiveServer))
        {
            _joined[address] = true;
        }
    }

    private bool IsAnotherLiveServer(Member member) =>
        member.Status == MemberStatus.Alive && member.Tag("role") == ConsulTags.ServerRole && member.Name != pool.LocalMember.Name;
}
