using System.Globalization;
using System.Text.Json;
using K8sConsul.Cli.Commands.Handlers;
using K8sConsul.Cli.Commands.Kv;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Cli.Commands.RemoteJobs;

internal sealed class ExecCommand : ClientCommand
{
    /// <summary>Somewhere the program failed.</summary>
    private const int JobFailed = 2;

    private readonly Flag<string> _node;
    private readonly Flag<string> _prefix;
    private readonly Flag<string> _service;
    private readonly Flag<bool> _shell;
    private readonly Flag<string> _tag;
    private readonly Flag<bool> _verbose;
    private readonly Flag<TimeSpan> _wait;
    private readonly Flag<TimeSpan> _waitForCopies;

    public ExecCommand(Terminal terminal)
        : base(terminal, ClientFlagSets.Server)
    {
        _node = Flags.String("node", "A regular expression: only nodes whose names match run the command.");
        _prefix = Flags.String(
            "prefix", "The key prefix under which the job and its results are stored while it runs.", RemoteJob.EventName);
        _service = Flags.String("service", "A regular expression: only nodes with a service that matches run the command.");
        _shell = Flags.Bool("shell", "Run the command with the shell of each node.", defaultValue: true);
        _tag = Flags.String("tag", "A regular expression: a tag of that service has to match too.");
        _verbose = Flags.Bool("verbose", "Print each step.");
        _wait = Flags.Duration(
            "wait",
            "How long to wait for the next response from any node. The time doubles while a node is running the command.",
            TimeSpan.FromSeconds(2));
        _waitForCopies = Flags.Duration(
            "wait-repl",
            "How long to wait for the job to replicate to all servers before the nodes are notified.",
            TimeSpan.FromMilliseconds(200));
    }

    protected override ArgumentUse ArgumentUse => ArgumentUse.CommandLine;

    protected override string UsageText => """
        Usage: consul exec [options] [-|command...]

          Runs a command on the nodes of the datacenter, and prints its output:

              $ consul exec -service=web uptime

          A script can be given on the standard input:

              $ consul exec - < script.sh

          Only agents with disable_remote_exec = false run the command. Their tokens
          need key:write on the prefix. Your token needs the same, and also
          session:write and event:write on "_rexec".

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (!TryReadJob(arguments, out RemoteJob? job, out string error))
        {
            return Fail(error);
        }

        if (job is null)
        {
            return FailWithHelp("Must specify a command to execute\n");
        }

        var fired = new UserEvent { Name = RemoteJob.EventName, NodeFilter = _node.Value, ServiceFilter = _service.Value, TagFilter = _tag.Value };
        if (EventFilterFlags.FindError(fired) is { } mistake)
        {
            return Fail(mistake);
        }

        using ConsulClient? client = TryConnect();
        if (client is null || !TrySend(client, AgentApi.Self(), "Error querying Consul agent", out AgentSelf self))
        {
            return ExitCode.Failure;
        }

        using var signals = new StopSignals();
        return RunAsync(new PatientClient(client, Terminal.Clock), self.Config, job, fired, signals.Token).GetAwaiter().GetResult();
    }

    /// <param name="job">Null when there is nothing to run.</param>
    private bool TryReadJob(IReadOnlyList<string> arguments, out RemoteJob? job, out string error)
    {
        error = string.Empty;
        job = new RemoteJob { Wait = _wait.Value.Ticks * TimeSpan.NanosecondsPerTick };
        if (arguments is ["-"])
        {
            job.Script = DataArgument.TryLoad("-", Terminal, out error);
            job = job.Script is { Length: > 0 } ? job : null;
        }
        else if (arguments.Count == 0)
        {
            job = null;
        }
        else if (_shell.Value)
        {
            job.Command = string.Join(' ', arguments);
        }
        else
        {
            job.Args = [.. arguments];
        }

        return error.Length == 0;
    }

    private async Task<int> RunAsync(PatientClient client, AgentSelfConfig agent, RemoteJob job, UserEvent fired, CancellationToken stop)
    {
        string step = "Failed to create session";
        KeptSession? session = null;
        try
        {
            SessionRequest wanted = await SessionForAsync(client, agent, stop).ConfigureAwait(false);
            session = await KeptSession.OpenAsync(client, wanted, Terminal.Clock).ConfigureAwait(false);
            Tell($"Created remote execution session: {session.Id}");

            step = "Failed to create job file";
            var place = new RemoteJobPlace { Prefix = _prefix.Value, Session = session.Id };
            await UploadAsync(client, place, job, stop).ConfigureAwait(false);
            Tell("Uploaded remote execution spec");
            await Task.Delay(Positive(_waitForCopies.Value), Terminal.Clock, stop).ConfigureAwait(false);

            step = "Failed to fire event";
            fired.Payload = JsonSerializer.SerializeToUtf8Bytes(place, ConsulJsonContext.Default.RemoteJobPlace);
            ConsulReply<UserEvent> sent = await client.SendAsync(EventApi.Fire(fired), stop).ConfigureAwait(false);
            Tell($"Fired remote execution event: {sent.Value.ID}");

            step = "Failed to read the results";
            var results = new JobResults(client, place, Positive(_wait.Value), new JobReport(Terminal, _verbose.Value), Terminal.Clock);
            return await results.FollowAsync(stop).ConfigureAwait(false) ? ExitCode.Success : JobFailed;
        }
        catch (ConsulException failure)
        {
            return Fail($"{step}: {failure.Message}");
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return ExitCode.Failure;
        }
        finally
        {
            await CleanUpAsync(session).ConfigureAwait(false);
        }
    }

    /// <summary>In another datacenter the session needs a node of its own there, and does not end with this one.</summary>
    private async Task<SessionRequest> SessionForAsync(PatientClient client, AgentSelfConfig agent, CancellationToken stop)
    {
        string datacenter = Http.ToOptions(Terminal).Datacenter;
        if (datacenter.Length == 0 || datacenter == agent.Datacenter)
        {
            return new SessionRequest { Name = "Remote Exec", Behavior = "delete" };
        }

        Tell("Remote exec in foreign datacenter, using Session TTL");
        List<ServiceEntry> servers;
        try
        {
            servers = (await client.SendAsync(HealthApi.Service("consul", passingOnly: true), stop).ConfigureAwait(false)).Value;
        }
        catch (ConsulException failure)
        {
            throw new ConsulException($"Failed to find Consul server in remote datacenter: {failure.Message}", failure);
        }

        if (servers.Count == 0)
        {
            throw new ConsulException("Failed to find Consul server in remote datacenter");
        }

        string node = servers[0].Node.Node;
        Tell($"Binding session to remote node {node}@{datacenter}");
        return new SessionRequest { Name = $"Remote Exec via {agent.NodeName}@{agent.Datacenter}", Node = node, NodeChecks = [], Behavior = "delete" };
    }

    private static async Task UploadAsync(PatientClient client, RemoteJobPlace place, RemoteJob job, CancellationToken stop)
    {
        if (KvKey.Reason(place.JobKey) is { } reason)
        {
            throw new ConsulException(reason);
        }

        byte[] json = JsonSerializer.SerializeToUtf8Bytes(job, ConsulJsonContext.Default.RemoteJob);
        ConsulReply<bool> written = await client.SendAsync(
            KvApi.Put(place.JobKey, json, new KvWriteOptions { Acquire = place.Session }), stop).ConfigureAwait(false);
        if (!written.Value)
        {
            throw new ConsulException("the session does not hold the key");
        }
    }

    /// <summary>The end of the session deletes all keys of the job.</summary>
    private async Task CleanUpAsync(KeptSession? session)
    {
        try
        {
            await (session?.CloseAsync() ?? Task.CompletedTask).ConfigureAwait(false);
        }
        catch (ConsulException failure)
        {
            // The servers end it soon, and the keys with it.
            Terminal.Error(string.Create(CultureInfo.InvariantCulture, $"Failed to destroy session: {failure.Message}"));
        }
    }

    private static TimeSpan Positive(TimeSpan given) => given > TimeSpan.Zero ? given : TimeSpan.Zero;

    private void Tell(string step)
    {
        if (_verbose.Value)
        {
            Terminal.PrintLine(step);
        }
    }
}
