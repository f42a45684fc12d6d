using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Extensions.Agent;

namespace K8sConsul.Extensions.Configuration;

/// <summary>Tells the deletion of a source's last key from a cluster that has lost its data, and then keeps the last keys.</summary>
/// <remarks>
/// The result is empty in both cases. A deletion raises the index of the store above that of the deleted keys. So do other writes to a new
/// cluster, so after an outage the catalog must also show a server that it had before. In doubt, the keys stay until there are new ones.
/// </remarks>
/// <param name="read">The blocking query for the keys.</param>
/// <param name="onLoss">Called once for each loss.</param>
internal sealed class DataLossGuard(AgentConnection agent, Func<CancellationToken, Task<List<KvPair>>> read, Action onLoss)
{
    private List<KvPair> _keys = [];

    /// <summary>The node IDs of the servers that had <see cref="_keys"/>. Empty if the token may not read them.</summary>
    private string[] _servers = [];

    /// <summary>Whether another cluster may have taken the place of the one that had <see cref="_keys"/>.</summary>
    private bool _wasInterrupted = true;

    /// <summary>Stays set while there are no keys, because the index of a restored or new cluster soon passes the old one.</summary>
    private bool _isLost;

    /// <inheritdoc cref="BlockingQuery{T}.NextAsync"/>
    public async Task<List<KvPair>> NextAsync(CancellationToken cancellationToken)
    {
        try
        {
            List<KvPair> keys = await read(cancellationToken).ConfigureAwait(false);
            if (keys.Count > 0)
            {
                await AcceptAsync(keys, cancellationToken).ConfigureAwait(false);
            }
            else if (_keys.Count > 0 && !_isLost)
            {
                await ExamineAbsenceAsync(cancellationToken).ConfigureAwait(false);
            }

            return _keys;
        }
        catch (ConsulException failure) when (failure.StatusCode != 403)
        {
            _wasInterrupted = true;
            throw;
        }
    }

    private async Task AcceptAsync(List<KvPair> keys, CancellationToken cancellationToken)
    {
        if (_wasInterrupted || _isLost)
        {
            try
            {
                _servers = await ReadServersAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (ConsulException)
            {
                // Configuration must load without the catalog. Outdated or unknown servers only make this guard keep the keys.
            }
        }

        _keys = keys;
        _wasInterrupted = false;
        _isLost = false;
    }

    private async Task ExamineAbsenceAsync(CancellationToken cancellationToken)
    {
        // The index of a missing key is that of the whole store. The leader answers, because a server that is behind has a lower one.
        string key = _keys.Select(static pair => pair.Key).FirstOrDefault(KeyNames.IsAddressable) ?? _keys[0].Key;
        (KvPair? pair, QueryMeta meta) = await agent.SendAsync(KvApi.Get(key), cancellationToken).ConfigureAwait(false);
        if (pair is not null)
        {
            return;
        }

        if (meta.LastIndex > _keys.Max(static known => known.ModifyIndex)
            && await IsSameClusterAsync(cancellationToken).ConfigureAwait(false))
        {
            _keys = [];
        }
        else
        {
            _isLost = true;
            onLoss();
        }
    }

    private async Task<bool> IsSameClusterAsync(CancellationToken cancellationToken)
    {
        if (!_wasInterrupted)
        {
            return true;
        }

        string[] servers = await ReadServersAsync(cancellationToken).ConfigureAwait(false);
        return servers.Intersect(_servers, StringComparer.Ordinal).Any();
    }

    private async Task<string[]> ReadServersAsync(CancellationToken cancellationToken)
    {
        ConsulRequest<List<CatalogService>> request = CatalogApi.Service("consul", new QueryOptions { AllowStale = true });
        ConsulReply<List<CatalogService>> servers = await agent.SendAsync(request, cancellationToken).ConfigureAwait(false);
        return [.. servers.Value.Select(static server => server.ID).Where(static id => !string.IsNullOrEmpty(id))];
    }
}
