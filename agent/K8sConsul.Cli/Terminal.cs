using System.Text;
using System.Text.RegularExpressions;
using K8sConsul.Cli.Output;
using K8sConsul.Go;
using K8sConsul.Posix;

namespace K8sConsul.Cli;

/// <summary>What a command sees of the world besides the agent: its streams, environment and clock.</summary>
internal sealed class Terminal
{
    private readonly Func<Stream> _openInput;
    private Stream? _input;
    private string? _lastHint;

    public Terminal(Stream output, Stream error, Func<Stream> openInput, Func<string, string?> environment, TimeProvider clock)
    {
        Output = output;
        ErrorOutput = error;
        _openInput = openInput;
        Environment = environment;
        Clock = clock;
    }

    public Stream Output { get; }

    public Stream ErrorOutput { get; }

    public Stream Input => _input ??= _openInput();

    /// <summary>Null for a variable that is not set.</summary>
    public Func<string, string?> Environment { get; }

    public TimeProvider Clock { get; }

    /// <summary>Gives the next step for an error message, or null. It sees every error, so no command can forget a hint.</summary>
    public Func<string, string?>? Advisor { get; set; }

    /// <summary>Whether <see cref="Output"/> is a terminal. Finding that out takes time, so it is asked only when needed.</summary>
    public Func<bool> IsOutputTerminal { get; init; } = static () => false;

    private bool ShowsColor => string.IsNullOrEmpty(Environment("NO_COLOR")) && Environment("TERM") != "dumb" && IsOutputTerminal();

    public static Terminal OfProcess()
    {
        return new Terminal(
            DescriptorStream.Open(1), DescriptorStream.Open(2), Console.OpenStandardInput,
            System.Environment.GetEnvironmentVariable, TimeProvider.System)
        {
            IsOutputTerminal = static () => ConsoleOutput.IsTerminal(),
        };
    }

    /// <summary>Prints text that is already laid out. It keeps tabs and line ends, and escapes other control characters.</summary>
    /// <param name="text">Its values must be escaped already, as <see cref="Columns"/> and <see cref="EscapedText"/> do.</param>
    public void Print(string text)
    {
        PrintExact(PrintableText.Lines(text));
    }

    /// <summary>Like <see cref="Print(string)"/>, with colour if the output is a terminal and <c>NO_COLOR</c> is not set.</summary>
    /// <param name="highlights">See <see cref="Highlighter.Apply"/>.</param>
    public void Print(string text, Regex highlights)
    {
        string printable = PrintableText.Lines(text);
        PrintExact(ShowsColor ? Highlighter.Apply(printable, highlights) : printable);
    }

    /// <summary>Prints an interpolated string. None of its values can begin another line.</summary>
    public void Print(EscapedText text)
    {
        PrintExact(text.ToString());
    }

    /// <summary>Prints the result of a command that has both formats.</summary>
    public void Print(string text, bool isJson)
    {
        PrintExact(isJson ? text : PrintableText.Lines(text));
    }

    /// <summary>Prints a name, or a message that contains names, as exactly one line.</summary>
    public void PrintLine(string line)
    {
        PrintExact(PrintableText.Line(line));
    }

    /// <summary>Prints data for programs, such as JSON, unchanged and with a line end.</summary>
    public void PrintExact(string data)
    {
        Write(Output, data + "\n");
    }

    /// <summary>Prints a message on the error stream. It stays on one line, unless it contains a list of errors.</summary>
    public void Error(string message)
    {
        ErrorLines(PrintableText.Message(message));
    }

    /// <summary>Prints text with a layout of its own on the error stream, such as the help or the mistakes in a configuration.</summary>
    public void ErrorLines(string text)
    {
        Write(ErrorOutput, PrintableText.Lines(text) + "\n");
        if (Advisor?.Invoke(text) is { } hint)
        {
            Hint(hint);
        }
    }

    /// <summary>Prints a next step on the error stream, unless it was the last one printed.</summary>
    public void Hint(string hint)
    {
        if (Interlocked.Exchange(ref _lastHint, hint) != hint)
        {
            Write(ErrorOutput, $"Hint: {PrintableText.Line(hint)}\n");
        }
    }

    public void Print(ReadOnlySpan<byte> text)
    {
        Output.Write(text);
    }

    private static void Write(Stream target, string text)
    {
        target.Write(Encoding.UTF8.GetBytes(text));
    }
}
