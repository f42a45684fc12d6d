using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Model;
using K8sConsul.Operator.ConfigEntries;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.SelfService;

/// <summary>Reads and writes named keys. Applications decide how much is below a prefix, so it is never read as a whole.</summary>
internal static class KeyTransactions
{
    /// <summary>A value can have 512 KiB, so a response has at most 8 MiB of them.</summary>
    private const int KeysPerRequest = 16;

    /// <returns>Those of the keys that exist.</returns>
    public static async IAsyncEnumerable<KvPair> ReadAsync(SyncContext context, IEnumerable<string> keys)
    {
        foreach (string[] chunk in keys.Chunk(KeysPerRequest))
        {
            foreach (TxnResult result in await GetAsync(context, chunk))
            {
                yield return result.KV!;
            }
        }
    }

    /// <exception cref="ReconcileException">The transaction was rolled back, usually because a key has changed meanwhile.</exception>
    public static async Task ApplyAsync(SyncContext context, IEnumerable<TxnKvOperation> operations)
    {
        if ((await SendAsync(context, operations)).Errors is [var first, ..])
        {
            throw new ReconcileException(SyncResult.ConsulError, "the transaction will be retried: " + first.What);
        }
    }

    /// <summary>A transaction fails with one error for each missing key, and is repeated without those.</summary>
    private static async Task<IEnumerable<TxnResult>> GetAsync(SyncContext context, string[] keys)
    {
        while (keys.Length > 0)
        {
            TxnResponse response = await SendAsync(context, keys.Select(key => new TxnKvOperation { Verb = "get", Key = key }));
            if (response.Errors is not { Count: > 0 } errors)
            {
                return response.Results ?? [];
            }

            keys = [.. keys.Except([.. errors.Select(error => keys[error.OpIndex])], StringComparer.Ordinal)];
        }

        return [];
    }

    private static Task<TxnResponse> SendAsync(SyncContext context, IEnumerable<TxnKvOperation> operations) =>
        context.SendAsync(TxnApi.Apply([.. operations.Select(operation => new TxnOperation { KV = operation })]));
}
