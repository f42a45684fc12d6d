using K8sConsul.Cli.Commands.Kv;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Cli.Commands.Locks;

/// <summary>A lock with several holders, by <see cref="SemaphoreRule"/>.</summary>
/// <param name="key"><c>PREFIX/.lock</c>.</param>
/// <param name="limit">How many may hold it.</param>
/// <param name="client">How the agent is reached.</param>
/// <param name="settings">Of any lock.</param>
/// <param name="time">For waits and limits.</param>
internal sealed class SemaphoreLock(string key, long limit, PatientClient client, LockSettings settings, TimeProvider time)
    : ConsulLock(client, settings, time)
{
    private const string EnterFailed = "failed to make contender entry";
    private const string ReadFailed = "failed to read prefix";
    private const string UpdateFailed = "failed to update lock";

    /// <summary>With the slash at its end.</summary>
    private readonly string _prefix = key[..(key.LastIndexOf('/') + 1)];

    protected override bool SessionDeletesKeys => true;

    /// <summary>Who is refused was not fast enough, and tries again at once.</summary>
    protected override TimeSpan RefusalPause => TimeSpan.Zero;

    private string Contender => _prefix + Session;

    public override async Task<bool> TryRemoveAsync()
    {
        ConsulReply<List<KvPair>> found = await SendAsync(ReadFailed, KvApi.List(_prefix)).ConfigureAwait(false);
        return SemaphoreRule.Remains(key, found.Value) is not { } remains
            || (!remains.IsUsed && (await SendAsync("failed to remove semaphore", KvApi.Delete(key, remains.ModifyIndex)).ConfigureAwait(false)).Value);
    }

    protected override async ValueTask EnterAsync()
    {
        if (KvKey.Reason(key) is { } reason)
        {
            throw new LockException($"{EnterFailed}: {reason}");
        }

        var entry = new LockWrite(Contender, [], new KvWriteOptions { Acquire = Session, Flags = SemaphoreRule.Flags });
        if (!(await WriteAsync(EnterFailed, entry).ConfigureAwait(false)).Value)
        {
            throw new LockException(EnterFailed);
        }
    }

    protected override async ValueTask<(LockView View, ulong Index)> LookAsync(QueryOptions options, CancellationToken stop)
    {
        ConsulReply<List<KvPair>> found = await SendAsync(ReadFailed, KvApi.List(_prefix, options), options.WaitTime ?? TimeSpan.Zero, stop).ConfigureAwait(false);
        LockView view = SemaphoreRule.Judge(key, found.Value, Session, limit);

        // The write that takes a slot does not depend on the session, and others do not count a holder without a contender entry.
        if (view.Step == LockStep.Take && !found.Value.Exists(pair => string.Equals(pair.Session, Session, StringComparison.Ordinal)))
        {
            view = new LockView(LockStep.ReplaceSession);
        }

        return (view, found.Meta.LastIndex);
    }

    protected override async ValueTask<bool> TryTakeAsync(LockWrite write)
    {
        return (await WriteAsync(UpdateFailed, write).ConfigureAwait(false)).Value;
    }

    protected override async ValueTask LeaveAsync()
    {
        bool isOut = false;
        while (!isOut)
        {
            ConsulReply<KvPair?> found = await SendAsync("failed to read lock", KvApi.Get(key)).ConfigureAwait(false);

            // Refused when another contender has written meanwhile.
            isOut = SemaphoreRule.Leave(key, found.Value, Session) is not { } write || (await WriteAsync(UpdateFailed, write).ConfigureAwait(false)).Value;
        }

        await SendAsync("failed to remove contender entry", KvApi.Delete(Contender)).ConfigureAwait(false);
    }
}
