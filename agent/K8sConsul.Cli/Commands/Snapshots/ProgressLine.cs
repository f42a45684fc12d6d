using System.Globalization;
using System.Text;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts;

namespace K8sConsul.Cli.Commands.Snapshots;

/// <summary>
/// One line on a terminal that says how far a step is. If the output is not a terminal, it writes nothing.
/// Disposing it erases the line, so dispose it before printing anything else.
/// </summary>
internal sealed class ProgressLine : IDisposable
{
    private const string StartOfLine = "\r";
    private const string EraseRestOfLine = "\e[K";

    private static readonly TimeSpan _redrawInterval = TimeSpan.FromMilliseconds(100);

    private readonly Terminal _terminal;
    private readonly string _step;

    /// <summary>Another thread reads the body of a request, and may still do so after the request has failed.</summary>
    private readonly Lock _gate = new();

    private bool _isShown;

    /// <param name="terminal">Its output gets the line.</param>
    /// <param name="step">Such as "Receiving the snapshot".</param>
    public ProgressLine(Terminal terminal, string step)
    {
        _terminal = terminal;
        _step = step;
        _isShown = terminal.Environment("TERM") != "dumb" && terminal.IsOutputTerminal();
        Draw(step);
    }

    /// <summary>Returns a stream with the bytes of <paramref name="source"/>. The line shows how many of them have been read.</summary>
    /// <param name="source">Stays the caller's.</param>
    /// <param name="nextStep">What the line says once all is read.</param>
    public Stream Track(Stream source, string? nextStep = null) => _isShown ? new TrackedStream(source, this, nextStep) : source;

    public void Dispose()
    {
        lock (_gate)
        {
            Draw(string.Empty);
            _isShown = false;
        }
    }

    private void DrawAmount(long readBytes, long totalBytes)
    {
        string read = ByteSize.Format(readBytes);
        if (readBytes <= totalBytes)
        {
            long percent = readBytes * 100 / totalBytes;
            Draw(string.Create(CultureInfo.InvariantCulture, $"{_step}: {percent}% ({read} of {ByteSize.Format(totalBytes)})"));
        }
        else
        {
            Draw($"{_step}: {read}");
        }
    }

    private void Draw(string text)
    {
        lock (_gate)
        {
            if (_isShown)
            {
                _terminal.Output.Write(Encoding.UTF8.GetBytes(StartOfLine + text + EraseRestOfLine));
            }
        }
    }

    private sealed class TrackedStream(Stream source, ProgressLine line, string? nextStep) : ReadOnlyStream
    {
        /// <summary>Zero if it is not known, as for a response or a pipe.</summary>
        private readonly long _totalBytes = source.CanSeek ? source.Length : 0;

        private long _readBytes;
        private long? _drawnAt;

        public override int Read(Span<byte> buffer)
        {
            int count = source.Read(buffer);
            if (count > 0)
            {
                Advance(count);
            }
            else if (!buffer.IsEmpty && nextStep is not null)
            {
                line.Draw(nextStep);
            }

            return count;
        }

        private void Advance(int count)
        {
            _readBytes += count;
            TimeProvider clock = line._terminal.Clock;
            if (_drawnAt is not { } drawnAt || clock.GetElapsedTime(drawnAt) >= _redrawInterval)
            {
                _drawnAt = clock.GetTimestamp();
                line.DrawAmount(_readBytes, _totalBytes);
            }
        }
    }
}
