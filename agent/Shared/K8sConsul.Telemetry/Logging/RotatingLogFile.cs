using System.Globalization;
using System.Text;
using K8sConsul.Go;

namespace K8sConsul.Logging;

/// <summary>
/// A log file that is closed and followed by a new one when it is full or old. Names carry the time of opening in
/// nanoseconds: <c>consul-1795173704308360067.log</c>.
/// </summary>
public sealed class RotatingLogFile : QueuedSink
{
    private const string DefaultExtension = ".log";
    private static readonly TimeSpan _defaultDuration = TimeSpan.FromHours(24);

    private readonly string _directory;
    private readonly string _namePrefix;
    private readonly string _extension;
    private readonly TimeSpan _duration;
    private readonly long _bytesMax;
    private readonly int _filesMax;

    private FileStream? _file;
    private DateTimeOffset _opened;
    private long _bytes;

    private RotatingLogFile(LogFileSettings settings)
        : base(batchCharactersMax: 0)
    {
        string name = Path.GetFileName(settings.Path);
        _directory = settings.Path[..^name.Length];
        name = name.Length == 0 ? settings.DefaultName : name;
        _extension = Path.GetExtension(name);
        _namePrefix = name[..^_extension.Length] + "-";
        _extension = _extension.Length == 0 ? DefaultExtension : _extension;
        _duration = settings.RotateDuration == TimeSpan.Zero ? _defaultDuration : settings.RotateDuration;
        _bytesMax = settings.RotateBytes;
        _filesMax = settings.RotateMaxFiles;
    }

    /// <summary>Opens the first file, after taking away the ones that are too many.</summary>
    /// <param name="settings">Where, and how long a file is written to.</param>
    /// <param name="time">For the name of the first file. Later files go by the time of their first line.</param>
    /// <param name="file">Null when refused.</param>
    /// <param name="error">Without a prefix: <c>open /x/y-1.log: no such file or directory</c>.</param>
    public static bool TryOpen(LogFileSettings settings, TimeProvider time, out RotatingLogFile? file, out string error)
    {
        var opening = new RotatingLogFile(settings);
        try
        {
            opening.Prune();
            opening.OpenNext(time.GetUtcNow());
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            opening.Dispose();
            file = null;
            error = $"open {opening.NextPath()}: {GoErrors.OfFile(failure)}";
            return false;
        }

        file = opening;
        error = string.Empty;
        return true;
    }

    private protected override void WriteOutput(DateTimeOffset time, string text)
    {
        if (_file is null || (_bytesMax > 0 && _bytes >= _bytesMax) || time - _opened >= _duration)
        {
            CloseOutput();
            Prune();

            // The clock can stand still or go back. Names must grow, or a file could replace an earlier one or be pruned before it.
            OpenNext(time > _opened ? time : _opened.AddTicks(1));
        }

        byte[] bytes = Encoding.UTF8.GetBytes(text);
        _bytes += bytes.Length;
        _file!.Write(bytes);
        _file.Flush();
    }

    private protected override void CloseOutput()
    {
        _file?.Dispose();
        _file = null;
    }

    private void OpenNext(DateTimeOffset time)
    {
        _opened = time;
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write, Share = FileShare.Read, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;
        }

        _file = new FileStream(NextPath(), options);
        _bytes = 0;
    }

    private string NextPath()
    {
        long nanoseconds = (_opened - DateTimeOffset.UnixEpoch).Ticks * 100;
        return string.Concat(_directory, _namePrefix, nanoseconds.ToString(CultureInfo.InvariantCulture), _extension);
    }

    /// <summary>Takes the oldest files away, so that there is room for one more; -1 takes all.</summary>
    private void Prune()
    {
        if (_filesMax == 0)
        {
            return;
        }

        string directory = _directory.Length == 0 ? "." : _directory;
        string[] files = Directory.Exists(directory) ? Directory.GetFiles(directory, $"{_namePrefix}*{_extension}") : [];
        Array.Sort(files, StringComparer.Ordinal);
        int kept = Math.Max(_filesMax, 0);
        foreach (string file in files.Take(Math.Max(files.Length - kept, 0)))
        {
            File.Delete(file);
        }
    }
}
