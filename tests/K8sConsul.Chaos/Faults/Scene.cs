using System.Diagnostics;
using K8sConsul.Chaos.Cluster;

namespace K8sConsul.Chaos.Faults;

/// <summary>Where one fault happens, with what the schedule drew for it.</summary>
/// <param name="Draw">A number that chooses among servers where the fault leaves a choice.</param>
internal sealed record Scene(AgentCluster Cluster, TimeSpan Duration, int Draw)
{
    /// <summary>Longer than autopilot takes to give a new server its vote.</summary>
    private static readonly TimeSpan GuestStayMin = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Appended to the fault's line in the log.</summary>
    public string Remark { get; set; } = string.Empty;

    public int Count => Cluster.Servers.Length;

    public Network Network => Cluster.Network;

    public AgentProcess Leader => Cluster.LeaderOr(Draw);

    public AgentProcess Any => Cluster.Servers[Draw % Count];

    public AgentProcess Follower => Cluster.Servers[(Leader.Number + 1 + (Draw % Math.Max(1, Count - 1))) % Count];

    public AgentProcess Client => Cluster.Clients[Draw % Cluster.Clients.Length];

    public IEnumerable<int> Others(int server) => Enumerable.Range(0, Count).Where(n => n != server);

    public Task HoldAsync() => Task.Delay(Duration);

    /// <summary>Lets a guest that was just started run for a while, and fails with <paramref name="violation"/> if it gets in.</summary>
    public async Task HostAsync(AgentProcess guest, string violation, Func<Task<bool>> isAdmitted)
    {
        await Cluster.UntilAsync(guest.Name + " starts", async () => !guest.IsRunning || (await guest.SendAsync("GET", "/")).Status != 0);
        long started = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(started) < GuestStayMin + Duration && !Cluster.Crashed.Any())
        {
            if (await isAdmitted())
            {
                throw new ChaosException(violation);
            }

            await Task.Delay(PollInterval);
        }
    }
}
