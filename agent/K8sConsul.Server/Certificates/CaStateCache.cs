using K8sConsul.State;

namespace K8sConsul.Server.Certificates;

/// <summary>Parses the CA of this server's state once per change. Thread-safe.</summary>
internal sealed class CaStateCache(StateStore store)
{
    private volatile CaState? _last;

    public CaState Current => In(store.Current);

    public CaState In(StateSnapshot state)
    {
        CaState? ca = _last;

        // While the state is dropped, the RPC port must still accept the certificates of client agents.
        if (ca is not null && state.IsUnloaded)
        {
            return ca;
        }

        if (ca is null || (ca.Index, ca.Restores) != (state.CaIndex(), state.Restores))
        {
            _last = ca = new CaState(state.Ca(), state.CaIndex(), state.Restores, previous: ca);
        }

        return ca;
    }
}
