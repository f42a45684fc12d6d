using K8sConsul.Clustering.Serving;
using K8sConsul.Raft;
using K8sConsul.Simulation.World;
using K8sConsul.State.Commands;
using static K8sConsul.Simulation.Checking.SimulationViolationException;

namespace K8sConsul.Simulation.Datacenter;

/// <summary>The promise that no server responds from a state that lacks an earlier write, whatever is wrong with that server.</summary>
internal sealed partial class Promises
{
    private static readonly Need[] _needs = [Need.DefaultRead, Need.ConsistentRead, Need.Leader];

    /// <summary>The last entry that a leader had applied when it acknowledged a write.</summary>
    private LogIndex _acknowledged;
    private int _rebuilds;

    private Task<CommandResult?> ApplyAsync(ServerAgent server, StateCommand command) => server.ServeAsync(Need.Leader, async leader =>
    {
        CommandResult? result = await leader.ApplyAsync(command);
        if (result is not null && leader.Host.Applied.Last.Index > _acknowledged)
        {
            _acknowledged = leader.Host.Applied.Last.Index;
        }

        return result;
    });

    /// <summary>The request arrives at any server that runs. One that is paused finds it when it wakes.</summary>
    private void Read()
    {
        List<ServerAgent> running = [.. network.Servers.Select(static server => server.Agent).OfType<ServerAgent>()];
        if (running.Count == 0)
        {
            return;
        }

        ServerAgent server = running[network.Random.Next(running.Count)];
        Need need = _needs[network.Random.Next(_needs.Length)];

        // A read must also show what any other read has shown. A handler at the leader must see what was acknowledged.
        LogIndex earlier = need == Need.Leader ? _acknowledged : _applied.Last.Index;
        int rebuilds = _rebuilds;
        server.Process.After(TimeSpan.Zero, () => network.Timeline.Spawn(server.ServeAsync(need, Respond)));

        Task<string?> Respond(ServerAgent responder)
        {
            AppliedState applied = responder.Host.Applied;
            network.Coverage.Hit(responder == server ? "read served locally" : "read forwarded");
            Require(
                rebuilds != _rebuilds || applied.Last.Index >= earlier,
                $"{responder.Machine.Name} has served a request with the need {need} from entry {applied.Last.Index}, after {earlier}");
            return Task.FromResult<string?>("done");
        }
    }
}
