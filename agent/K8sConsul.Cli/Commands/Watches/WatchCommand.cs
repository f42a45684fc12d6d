using System.Globalization;
using System.Text;
using K8sConsul.Cli.Commands.Handlers;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Cli.Output;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Contracts.Watches;
using K8sConsul.Go;
using K8sConsul.Posix;

namespace K8sConsul.Cli.Commands.Watches;

internal sealed class WatchCommand : ClientCommand
{
    /// <summary>The flags that are parameters of a watch, by the same name. An empty one is none.</summary>
    private readonly Flag<string>[] _parameters;

    private readonly Flag<string> _type;
    private readonly Flag<string> _passingOnly;
    private readonly Flag<bool> _shell;
    private readonly ListFlag<string> _tags;

    public WatchCommand(Terminal terminal)
        : base(terminal, ClientFlagSets.Server)
    {
        _type = Flags.String("type", "What to watch: key, keyprefix, keychanges, services, nodes, service, checks or event.");
        _parameters =
        [
            _type,
            Flags.String("filter", "A filter expression, for the types services, nodes, service and checks."),
            Flags.String("key", "The key, for the type key."),
            Flags.String("name", "The event name, for the type event. Default: all events."),
            Flags.String("prefix", "The key prefix, for the types keyprefix and keychanges."),
            Flags.String("service", "The service, for the type service. The type checks shows all checks without it."),
            Flags.String("state", "The state of the checks, for the type checks: any, passing, warning or critical."),
        ];
        _passingOnly = Flags.String(
            "passingonly", "Show only instances whose checks all pass, for the type service: `[true|false]`. Default: false.");
        _shell = Flags.Bool("shell", "Run the command with the shell that SHELL names, or /bin/sh.", defaultValue: true);
        _tags = Flags.Strings("tag", "A tag that the instances must have, for the type service. Repeatable.");
    }

    protected override ArgumentUse ArgumentUse => ArgumentUse.CommandLine;

    protected override string UsageText => """
        Usage: consul watch [options] [child...]

          Shows a part of the cluster's data as JSON:

              $ consul watch -type=service -service=web

          With a command, it keeps watching, and runs the command at the start and
          after each change. The command gets the JSON on standard input, and the
          index in the variable CONSUL_INDEX:

              $ consul watch -type=key -key=config/limits ./reload.sh

          The watch ends when the command fails. With the type keychanges, the
          command gets all keys of the prefix at the start, and then only those that
          were changed or deleted.

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (_type.Value.Length == 0)
        {
            Terminal.Error("Watch type must be specified");
            Terminal.Error(string.Empty);
            return FailWithLines(Help);
        }

        WatchQuery query;
        try
        {
            query = ReadQuery();
        }
        catch (WatchRefusedException refusal)
        {
            return Fail(refusal.Message);
        }

        using ConsulClient? client = TryConnect();
        if (client is null || !TrySend(client, AgentApi.Self(), "Error querying Consul agent", out _))
        {
            return ExitCode.Failure;
        }

        using var signals = new StopSignals();
        var watch = new Watch(query, new PatientClient(client, Terminal.Clock), Terminal.Clock) { IsOnce = arguments.Count == 0 };
        return RunAsync(client, watch, query, arguments, signals.Token).GetAwaiter().GetResult();
    }

    private WatchQuery ReadQuery()
    {
        if (_type.Value is "connect_roots" or "connect_leaf" or "agent_service")
        {
            throw new WatchRefusedException($"Type {_type.Value} is not supported in the CLI tool");
        }

        Dictionary<string, GoJsonValue> given = _parameters.Where(static flag => flag.Value.Length > 0)
            .ToDictionary(static flag => flag.Name, static flag => GoJsonValue.Of(flag.Value), StringComparer.Ordinal);
        if (_tags.Values.Count > 0)
        {
            given["tag"] = GoJsonValue.Of([.. _tags.Values.Select(GoJsonValue.Of)]);
        }

        if (Http.Query.AllowStale)
        {
            given["stale"] = GoJsonValue.Of(value: true);
        }

        if (_passingOnly.Value.Length > 0)
        {
            given["passingonly"] = GoNumber.TryParseBool(_passingOnly.Value, out bool passingOnly)
                ? GoJsonValue.Of(passingOnly)
                : throw new WatchRefusedException($"Failed to parse passingonly flag: {GoNumber.BoolError(_passingOnly.Value)}");
        }

        var parameters = new WatchParameters(given);
        WatchQuery query = WatchQuery.Create(parameters);
        parameters.RequireAllTaken();
        return query;
    }

    private async Task<int> RunAsync(
        ConsulClient client, Watch watch, WatchQuery query, IReadOnlyList<string> command, CancellationToken stop)
    {
        try
        {
            await foreach (WatchChange change in watch.ChangesAsync((failure, pause) => Complain(query, failure, pause), stop).ConfigureAwait(false))
            {
                if (command.Count == 0)
                {
                    string json = Encoding.UTF8.GetString(query.ToJson(change.Answer, pretty: true));
                    Terminal.PrintExact(json);
                    bool hasNoKeys = _type.Value is "keychanges" && change.Answer["Entries"].Items.Count == 0;
                    if (json is "[]" or "{}" || (json is "null" && _type.Value is "keyprefix") || hasNoKeys)
                    {
                        NoteEmptyResult(client);
                    }

                    return ExitCode.Success;
                }

                if (change.IsShortened)
                {
                    Terminal.Error($"{GoLogTime.Of(Terminal.Clock)} [WARN]  watch.watch: {WatchChange.ShortenedWarning}: type={query.Type}");
                }

                if (!await TryHandleAsync(command, change.Index, [.. query.ToJson(change.Answer, pretty: false), (byte)'\n'], stop).ConfigureAwait(false))
                {
                    return ExitCode.Failure;
                }
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Being stopped is how a watch ends well.
        }

        return ExitCode.Success;
    }

    private void Complain(WatchQuery query, ConsulException failure, TimeSpan pause)
    {
        Terminal.Error($"{GoLogTime.Of(Terminal.Clock)} [ERROR] watch.watch: Watch errored: type={query.Type} error=\"{failure.MessageWithBody}\" retry={GoDuration.Format(pause)}");
    }

    /// <summary>Runs the command to its end, or until we are stopped: then it is asked to end too, and not waited for.</summary>
    /// <returns>False when it has failed.</returns>
    private async Task<bool> TryHandleAsync(IReadOnlyList<string> command, ulong index, byte[] json, CancellationToken stop)
    {
        SpawnRequest request = HandlerProgram.Request(command, _shell.Value, Terminal, "CONSUL_INDEX", index.ToString(CultureInfo.InvariantCulture));
        using var input = new InputPipe();
        SpawnedProgram handler;
        try
        {
            handler = SpawnedProgram.Start(request with { Input = input.ReadingEnd });
        }
        catch (SpawnException failure)
        {
            Terminal.Error($"Error starting handler: {failure.Message}");
            return false;
        }

        input.CloseReadingEnd();
        Task writing = input.WriteAsync(json);
        ExitStatus status;
        try
        {
            status = await handler.Ended.WaitAsync(stop).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            handler.Signal(Programs.SignalTerminate);
            throw;
        }

        await writing.ConfigureAwait(false);
        if (!status.IsSuccess)
        {
            Terminal.Error($"Error executing handler: {status}");
        }

        return status.IsSuccess;
    }
}
