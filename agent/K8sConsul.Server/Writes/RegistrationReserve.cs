using K8sConsul.Clustering.Members;
using K8sConsul.State;

namespace K8sConsul.Server.Writes;

/// <summary>
/// A server holds its own registrations twice: in its agent, and in the state. The leader measures only its own heap, and a follower can
/// refuse no entry. So each server counts as data what the server with the most registrations holds beyond itself. Thread-safe.
/// </summary>
internal sealed class RegistrationReserve(StateStore store, string nodeName)
{
    private volatile Result _last = new(CatalogIndex: 0, Restores: 0, Bytes: 0);

    public long Bytes()
    {
        StateSnapshot state = store.Current;
        Result last = _last;
        if (last.CatalogIndex != state.CatalogIndex || last.Restores != state.Restores)
        {
            last = new Result(state.CatalogIndex, state.Restores, BytesOf(state));
            _last = last;
        }

        return last.Bytes;
    }

    private long BytesOf(StateSnapshot state)
    {
        long most = state.ServiceInstances(MemberRecords.ConsulServiceId).Services
            .Where(server => server.Id == MemberRecords.ConsulServiceId)
            .Where(server => !server.Node.Equals(nodeName, StringComparison.OrdinalIgnoreCase))
            .Select(server => state.RegisteredBytesOf(server.Node))
            .DefaultIfEmpty()
            .Max();
        return most == 0 ? 0 : Math.Max(most - state.RegisteredBytesOf(nodeName), 0);
    }

    private sealed record Result(ulong CatalogIndex, int Restores, long Bytes);
}
