using K8sConsul.Contracts.Client;

namespace K8sConsul.Extensions.Agent;

/// <summary>Repeats one read, each time from the index of the previous response. One caller at a time uses it.</summary>
internal sealed class BlockingQuery<T>(
    AgentConnection agent, Func<QueryOptions, CancellationToken, Task<ConsulReply<T>>> read, QueryOptions options)
{
    /// <summary>Below the idle timeout of common load balancers. It also bounds the time until a silent connection is noticed.</summary>
    private static readonly TimeSpan _wait = TimeSpan.FromSeconds(45);

    /// <summary>Keeps a result that changes all the time, or an agent that never blocks, from causing a busy loop.</summary>
    private static readonly TimeSpan _intervalMin = TimeSpan.FromMilliseconds(50);

    private ulong _index;
    private long _sentAt;

    /// <summary>For a read that is one request.</summary>
    public BlockingQuery(AgentConnection agent, Func<QueryOptions, ConsulRequest<T>> request, QueryOptions options)
        : this(agent, (query, token) => agent.SendAsync(request(query), query.WaitTime ?? TimeSpan.Zero, token), options)
    {
    }

    /// <summary>Whether the agent has said that the token may not read a part of the last result.</summary>
    public bool IsFilteredByAcls { get; private set; }

    /// <summary>Makes the next read return at once.</summary>
    public void Reset() => _index = 0;

    /// <summary>The first read, and the first one after a failure, return at once. The others wait for a change.</summary>
    /// <returns>The present result, which may equal the previous one.</returns>
    /// <exception cref="ConsulException">The read has failed.</exception>
    public async Task<T> NextAsync(CancellationToken cancellationToken)
    {
        if (_index > 0 && _intervalMin - agent.Time.GetElapsedTime(_sentAt) is { Ticks: > 0 } pause)
        {
            await Task.Delay(pause, agent.Time, cancellationToken).ConfigureAwait(false);
        }

        // A failure leaves the index at zero: the agent may return with another state, and would block on the old index.
        ulong index = _index;
        _index = 0;
        _sentAt = agent.Time.GetTimestamp();
        QueryOptions query = options with { WaitIndex = index, WaitTime = index == 0 ? null : _wait };
        (T value, QueryMeta meta) = await read(query, cancellationToken).ConfigureAwait(false);
        _index = Math.Max(meta.LastIndex, 1);
        IsFilteredByAcls = meta.IsFilteredByAcls;
        return value;
    }
}
