using K8sConsul.Go;
using K8sConsul.Logging;
using K8sConsul.TemplateRunner.Configuration;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Cli.Commands.Template;

/// <summary>The log of <c>consul template</c>: the error stream, and a file and syslog where they are wanted. All may change with the configuration.</summary>
internal sealed class TemplateLog : IDisposable
{
    private const string DefaultFileName = "consul-template.log";

    private readonly LogHub _hub;
    private readonly StreamSink _stream;
    private readonly LogOutputs _outputs;

    public TemplateLog(Stream output, TimeProvider time)
    {
        _hub = new LogHub(LogLevel.Warning, static line => line.NamelessText, time);
        _stream = new StreamSink(output);
        _stream.Open();
        _hub.Add(_stream);
        FatalExit.Register(_hub);
        Logger = _hub.CreateLogger("template");
        _outputs = new LogOutputs(_hub, time, Logger, static line => line.BareText);
    }

    public ILogger Logger { get; }

    /// <summary>Level, file and syslog from now on. When one of them cannot be had everything stays as it was.</summary>
    /// <returns>Why it cannot; empty when it was done.</returns>
    public string Apply(LogConfig config)
    {
        string refusal = _outputs.Apply(
            FileSettings(config), config.Syslog ? new SyslogSettings(config.SyslogFacility, config.SyslogName) : null);
        if (refusal.Length > 0)
        {
            return $"failed to set up logging: {refusal}";
        }

        _hub.Level = LogLevels.TryParse(config.Level, out LogLevel level) ? level : throw new System.Diagnostics.UnreachableException();
        return string.Empty;
    }

    /// <summary>Says why the program does not start. People read it, so a list of mistakes follows the log line as plain text.</summary>
    public void Refuse(string error)
    {
        string[] parts = error.Split('\n', count: 2);
        Logger.Refused(parts[0]);
        if (parts is [_, string details])
        {
            _stream.WriteRaw(PrintableText.Lines(details) + "\n");
        }
    }

    /// <summary>Settings that are read and have no effect, of which their user should know.</summary>
    public void WarnOfWhatIsNotThere(RunnerConfig config)
    {
        if (config.HasNomad)
        {
            Logger.ConfigWarning("Nomad is not supported: templates that use nomadService, nomadServices or nomadVar will fail");
        }
    }

    /// <summary>The hub owns what it still writes to.</summary>
    public void Dispose()
    {
        _hub.Dispose();
    }

    private static LogFileSettings? FileSettings(LogConfig config)
    {
        return config.FilePath.Length == 0 ? null : new LogFileSettings(config.FilePath, DefaultFileName)
        {
            RotateBytes = config.RotateBytes,
            RotateDuration = config.RotateDuration,
            RotateMaxFiles = config.RotateMaxFiles,
        };
    }
}
