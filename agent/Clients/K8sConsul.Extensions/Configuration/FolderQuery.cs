using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Contracts.Watches;
using K8sConsul.Extensions.Agent;

namespace K8sConsul.Extensions.Configuration;

/// <summary>Follows the keys below a prefix, and tells deleted keys from those that the token may no longer read.</summary>
/// <remarks>
/// A list leaves out both kinds. The header <c>X-Consul-Results-Filtered-By-ACLs</c> does not settle it: Consul before 1.11 never sends
/// it, a request without a token never gets it, and it is always set if the folder has a key that the token could never read.
/// So each key that has left the list is read alone, for which every agent answers 404 if it is deleted and 403 if it is hidden.
/// That is not needed for a key whose deletion Consul has reported as a change.
/// </remarks>
internal sealed class FolderQuery(AgentConnection agent, string prefix, QueryOptions options)
{
    private readonly BlockingQuery<KeyUpdate> _list = new(agent, NewCopy(agent, prefix).ReadAsync, options);
    private List<KvPair> _keys = [];

    /// <inheritdoc cref="BlockingQuery{T}.NextAsync"/>
    public async Task<List<KvPair>> NextAsync(CancellationToken cancellationToken)
    {
        KeyUpdate update = await _list.NextAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (await AreDeletedAsync(MissingFrom(update), cancellationToken).ConfigureAwait(false))
            {
                _keys = update.Keys;
            }
            else
            {
                // The key may have come back with its permission, which does not wake a blocking query. The pause prevents a busy loop
                // while a server that is behind answers the list.
                await agent.PauseAsync(failures: 0, cancellationToken).ConfigureAwait(false);
                _list.Reset();
            }
        }
        catch (ConsulException)
        {
            // A permission that is granted again does not wake a blocking query.
            _list.Reset();
            throw;
        }

        return _keys;
    }

    private static KeyCopy NewCopy(AgentConnection agent, string prefix) =>
        new(prefix, (request, wait, token) => new(agent.SendAsync(request, wait, token)), agent.Time);

    /// <summary>Leaves out folders, which are no settings, and names that cannot be read alone.</summary>
    private IEnumerable<string> MissingFrom(KeyUpdate update) => _keys
        .Select(static pair => pair.Key)
        .Except(update.Keys.Select(static pair => pair.Key).Concat(update.Deleted), StringComparer.Ordinal)
        .Where(static key => !key.EndsWith('/') && KeyNames.IsAddressable(key));

    /// <returns>False if a key is back. The list is then out of date, and the next one has the key.</returns>
    /// <exception cref="ConsulException">The token may not read one of the keys, or a read has failed.</exception>
    private async Task<bool> AreDeletedAsync(IEnumerable<string> keys, CancellationToken cancellationToken)
    {
        foreach (string key in keys)
        {
            ConsulReply<KvPair?> reply = await agent.SendAsync(KvApi.Get(key, options), cancellationToken).ConfigureAwait(false);
            if (reply.Value is not null)
            {
                return false;
            }
        }

        return true;
    }
}
