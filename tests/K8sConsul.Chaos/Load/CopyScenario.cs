using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Chaos.Load;

/// <summary>
/// Takes copies through the events that the load lacks: the deletion of a tree, a restore, and an overflow of the journal. The other checks
/// allow none of them, so this runs when the load has ended.
/// </summary>
/// <param name="manager">A client with a management token.</param>
/// <param name="watchers">They are not running.</param>
/// <param name="until">Waits for a named condition.</param>
internal sealed class CopyScenario(ConsulClient manager, IReadOnlyList<CopyWatcher> watchers, Func<string, Func<Task<bool>>, Task> until)
{
    /// <summary>The names of these transactions take more than the 8 MiB of a journal.</summary>
    private const int OverflowTransactions = 24;
    private const int OverflowNameLength = 6_000;

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(60);

    private IEnumerable<string> Trees => watchers.Select(watcher => watcher.Prefix + "tree/").Distinct(StringComparer.Ordinal);

    public async Task RunAsync()
    {
        await CompareAsync("before the scenario");
        await ApplyToTreesAsync("set", [.. Enumerable.Range(0, CopyWatcher.PageSize + 1).Select(n => $"key{n}")]);
        await CompareAsync("after new keys");

        byte[] snapshot = await SaveAsync();
        await ApplyToTreesAsync("delete-tree", [string.Empty]);
        await CompareAsync("after the deletion of a tree");

        await ApplyToTreesAsync("set", ["later"]);
        await CompareAsync("before a restore");
        await RestoreAsync(snapshot);
        await CompareAsync("after a restore");

        await ApplyToTreesAsync("delete", ["key0"]);
        for (int round = 0; round < OverflowTransactions; round++)
        {
            string name = $"overflow/{round}/".PadRight(OverflowNameLength, 'x');
            await ApplyAsync("set", Enumerable.Range(0, TxnOperation.OperationsMax).Select(n => $"{name}{n}"));
        }

        await CompareAsync("after an overflow of the journal");
        foreach (CopyWatcher watcher in watchers)
        {
            watcher.UseNextToken();
        }

        await CompareAsync("with other rights");
    }

    private async Task CompareAsync(string when)
    {
        foreach (CopyWatcher watcher in watchers)
        {
            await until($"a copy of {watcher.Prefix} is compared {when}", watcher.TryCatchUpAsync);
        }
    }

    private async Task ApplyToTreesAsync(string verb, string[] names)
    {
        foreach (string tree in Trees)
        {
            await ApplyAsync(verb, names.Select(name => tree + name));
        }
    }

    private Task ApplyAsync(string verb, IEnumerable<string> keys)
    {
        List<TxnOperation> operations = [.. keys.Select(key => new TxnOperation { KV = new TxnKvOperation { Verb = verb, Key = key } })];
        return InsistAsync($"a transaction with {verb} commits", async token =>
        {
            if ((await manager.SendAsync(TxnApi.Apply(operations), token)).Value.Errors is [var error, ..])
            {
                throw new ChaosException($"a transaction with {verb} was refused: {error.What}");
            }
        });
    }

    private async Task<byte[]> SaveAsync()
    {
        byte[] snapshot = [];
        await InsistAsync("a snapshot is saved", async token =>
        {
            using ConsulStream response = await manager.OpenAsync(SnapshotApi.Save(), token);
            using var bytes = new MemoryStream();
            await response.Body.CopyToAsync(bytes, token);
            snapshot = bytes.ToArray();
        });
        return snapshot;
    }

    private Task RestoreAsync(byte[] snapshot) => InsistAsync("the snapshot is restored", async token =>
    {
        using var bytes = new MemoryStream(snapshot);
        using ConsulStream response = await manager.OpenAsync(SnapshotApi.Restore(bytes), token);
    });

    /// <summary>Repeats a request that can fail, because a busy machine has elections without any fault.</summary>
    private Task InsistAsync(string what, Func<CancellationToken, Task> request) => until(what, async () =>
    {
        using var late = new CancellationTokenSource(_timeout);
        try
        {
            await request(late.Token);
            return true;
        }
        catch (ConsulException failure) when (failure.StatusCode is >= 400 and < 500 and not 429)
        {
            throw new ChaosException($"{what}: {failure.MessageWithBody}");
        }
        catch (Exception failure) when (failure is ConsulException or IOException or OperationCanceledException)
        {
            return false;
        }
    });
}
