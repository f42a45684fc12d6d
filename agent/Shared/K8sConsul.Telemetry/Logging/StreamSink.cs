using System.Text;

namespace K8sConsul.Logging;

/// <summary>
/// Writes to an output. Lines are held back until it is opened: an agent's parts begin to log before its banner is out.
/// </summary>
public sealed class StreamSink : QueuedSink
{
    /// <summary>With this many held lines the sink opens itself: a program that cannot start must not grow.</summary>
    private const int HeldLinesMax = 1_000;

    /// <summary>A pipe does not mix a write of up to 4,096 bytes with those of other writers.</summary>
    private const int BatchCharactersMax = 2048;

    private readonly Stream _output;

    // Keeps the held lines ahead of those that are logged while the sink opens.
    private readonly Lock _lock = new();
    private List<(LogLine Line, string Text)>? _held = [];

    public StreamSink(Stream output)
        : base(BatchCharactersMax)
    {
        _output = output;
    }

    /// <summary>Lets the held lines out.</summary>
    public void Open()
    {
        lock (_lock)
        {
            if (_held is not { } held)
            {
                return;
            }

            _held = null;
            foreach ((LogLine line, string text) in held)
            {
                base.Write(line, text);
            }
        }
    }

    /// <summary>Queues text of the program itself between the lines of the log, such as the banner.</summary>
    public void WriteRaw(string text)
    {
        Enqueue(time: default, text);
    }

    public override void Write(LogLine line, string text)
    {
        lock (_lock)
        {
            if (_held is null)
            {
                base.Write(line, text);
                return;
            }

            _held.Add((line, text));
            if (_held.Count >= HeldLinesMax)
            {
                Open();
            }
        }
    }

    /// <summary>Opens the sink, and waits until its lines are written.</summary>
    public override bool Flush(TimeSpan timeout)
    {
        Open();
        return base.Flush(timeout);
    }

    private protected override void WriteOutput(DateTimeOffset time, string text)
    {
        _output.Write(Encoding.UTF8.GetBytes(text));
        _output.Flush();
    }
}
