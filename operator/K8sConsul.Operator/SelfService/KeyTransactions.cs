using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Model;
using K8sConsul.Operator.ConfigEntries;

namespace K8sConsul.Operator.SelfService;

/// <summary>Reads and writes named keys. Applications decide how much is below a prefix, so it is never read as a whole.</summary>
internal static class KeyTransactions
{
    /// <summary>A value can have 512 KiB, so a response has at most 8 MiB of them.</summary>
    private const int KeysPerRequest = 16;

    /// <param name="keys">Keys that existed a moment ago.</param>
    public static async IAsyncEnumerable<KvPair> ReadAsync(SyncContext context, IEnumerable<string> keys)
    {
        foreach (string[] chunk in keys.Chunk(KeysPerRequest))
        {
            TxnResponse response = await ApplyAsync(context, chunk.Select(key => new TxnKvOperation { Verb = "get", Key = key }));
            foreach (TxnResult result in response.Results ?? [])
            {
                yield return result.KV!;
            }
        }
    }

    /// <exception cref="ReconcileException">The transaction was rolled back, usually because a key has changed meanwhile.</exception>
    public static async Task<TxnResponse> ApplyAsync(SyncContext context, IEnumerable<TxnKvOperation> operations)
    {
        TxnResponse response =
            await context.SendAsync(TxnApi.Apply([.. operations.Select(operation => new TxnOperation { KV = operation })]));
        return response.Errors is [var first, ..]
            ? throw new ReconcileException(SyncResult.ConsulError, "the transaction will be retried: " + first.What)
            : response;
    }
}
