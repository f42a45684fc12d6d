using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using K8sConsul.Cli.Commands.Handlers;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Posix;
using K8sConsul.Timing;

namespace K8sConsul.Cli.Commands.Development;

/// <summary><c>consul dev</c>, which HashiCorp's program does not have: a datacenter of several agents on this machine.</summary>
internal sealed class DevCommand : Command
{
    private const int StandardPort = 8500;
    private const int ServersMax = 9;
    private const int ClientsMax = 50;

    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan AskPause = TimeSpan.FromMilliseconds(100);

    private readonly Flag<long> _clients;
    private readonly Flag<string> _datacenter;
    private readonly ListFlag<string> _hcl;
    private readonly Flag<long> _portBase;
    private readonly Flag<long> _servers;

    public DevCommand(Terminal terminal)
        : base(terminal)
    {
        _clients = Flags.Int("clients", "How many client agents to start. Default: 0.");
        _datacenter = Flags.String("datacenter", "Name of the datacenter.", "dc1");
        _hcl = Flags.Strings("hcl", "Configuration for all agents, as for 'consul agent'. Repeatable.");
        _portBase = Flags.Int("port-base", "The HTTP port of the first server. Each agent takes the next ten ports.", StandardPort);
        _servers = Flags.Int("servers", "How many servers to start.", 3);
    }

    protected override string UsageText => """
        Usage: consul dev [options]

          Starts a datacenter on this machine, for experiments and tests. Its agents
          listen on 127.0.0.1 only. Ctrl-C stops them and deletes their data.

              $ consul dev -servers=3 -clients=1

        """;

    public static string LogOf(string folder, DevAgentPlan agent) => Path.Combine(folder, agent.Name + ".log");

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (arguments.Count > 0)
        {
            return FailWithHelp($"Unexpected extra arguments: [{string.Join(' ', arguments)}]\n");
        }

        if (MistakeInNumbers() is { } mistake)
        {
            return Fail(mistake);
        }

        IReadOnlyList<DevAgentPlan> plans = DevAgentPlan.All((int)_servers.Value, (int)_clients.Value, (int)_portBase.Value);
        if (plans.SelectMany(static plan => plan.Ports).FirstOrDefault(static port => !IsFree(port)) is > 0 and int taken)
        {
            return Fail($"Port {taken} is in use. Stop the agent that has it, or give another -port-base.");
        }

        string folder = Directory.CreateTempSubdirectory("consul-dev-").FullName;
        try
        {
            using var signals = new StopSignals(PosixSignal.SIGHUP);
            return RunAsync(plans, folder, signals.Token).GetAwaiter().GetResult();
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private string? MistakeInNumbers()
    {
        long lastPort = _portBase.Value + ((_servers.Value + _clients.Value) * DevAgentPlan.PortsEach);
        return _servers.Value is < 1 or > ServersMax ? $"-servers must be 1 to {ServersMax}"
            : _clients.Value is < 0 or > ClientsMax ? $"-clients must be 0 to {ClientsMax}"
            : _portBase.Value < 1 || lastPort > IPEndPoint.MaxPort ? $"-port-base leaves no room for {_servers.Value + _clients.Value} agents with {DevAgentPlan.PortsEach} ports each"
            : null;
    }

    private static bool IsFree(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private async Task<int> RunAsync(IReadOnlyList<DevAgentPlan> plans, string folder, CancellationToken stop)
    {
        Terminal.Print($"Starting {string.Join(", ", plans.Select(static plan => plan.Name))}, and waiting for a leader...");
        List<DevAgentProcess> agents = [];
        try
        {
            foreach (DevAgentPlan plan in plans)
            {
                IEnumerable<string> own = plan.Arguments(plans, _datacenter.Value, Path.Combine(folder, plan.Name));
                agents.Add(DevAgentProcess.Start(plan, [.. own, .. _hcl.Values.Select(static text => $"-hcl={text}")], LogOf(folder, plan)));
            }

            using var readiness = new DevReadiness(plans, Terminal.Clock);
            if (!await AwaitAllAsync(agents, readiness, stop).ConfigureAwait(false))
            {
                return ExitCode.Failure;
            }

            Terminal.Print(DevGuide.Of(_datacenter.Value, agents, folder, StandardPort, readiness.HasAcls));
            await FollowAsync(agents, stop).ConfigureAwait(false);
            return Fail("All agents have ended.");
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return ExitCode.Success;
        }
        catch (SpawnException failure)
        {
            return Fail($"Error starting an agent: {failure.Message}");
        }
        finally
        {
            await Task.WhenAll(agents.Select(agent => agent.StopAsync(StopTimeout, Terminal.Clock))).ConfigureAwait(false);
        }
    }

    private async Task<bool> AwaitAllAsync(List<DevAgentProcess> agents, DevReadiness readiness, CancellationToken stop)
    {
        using var limit = new CancellationTokenSource(StartTimeout, Terminal.Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stop);
        try
        {
            while (!await readiness.IsReadyAsync(either.Token).ConfigureAwait(false))
            {
                if (agents.Find(static agent => agent.Ended.IsCompleted) is { } dead)
                {
                    Terminal.ErrorLines($"{dead.Plan.Name} has ended:\n{dead.EndOfLog()}");
                    return false;
                }

                await Task.Delay(AskPause, Terminal.Clock, either.Token).ConfigureAwait(false);
            }

            return true;
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            Terminal.ErrorLines(
                $"The agents have not found each other. The log of {agents[0].Plan.Name} ends with:\n{agents[0].EndOfLog()}");
            return false;
        }
    }

    /// <summary>Tells of agents that end, until none is left.</summary>
    private async Task FollowAsync(List<DevAgentProcess> agents, CancellationToken stop)
    {
        List<DevAgentProcess> running = [.. agents];
        while (running.Count > 0)
        {
            await FirstTask.WaitAsync([.. running.Select(static agent => agent.Ended)], stop).ConfigureAwait(false);
            foreach (DevAgentProcess ended in running.FindAll(static agent => agent.Ended.IsCompleted))
            {
                running.Remove(ended);
                Terminal.Error($"{ended.Plan.Name} has ended ({await ended.Ended.ConfigureAwait(false)})");
            }
        }
    }
}
