using System.Globalization;
using K8sConsul.Agent.Configuration;
using K8sConsul.Posix;

namespace K8sConsul.Agent.Audit;

/// <summary>
/// A file that keeps its name, so that a log shipper can follow it. A rotated file gets the time of its rotation in nanoseconds, as in
/// Consul since 1.17: <c>audit-1795173704308360000.json</c>.
/// </summary>
internal sealed class AuditFile(AuditSinkConfig config, TimeProvider time) : IAuditOutput
{
    /// <summary>Those of a time in this century. Other files in the directory are never deleted.</summary>
    private const int StampDigits = 19;

    private readonly string _path = Path.GetFullPath(config.Path);
    private FileStream? _file;
    private long _begun = time.GetTimestamp();

    private string Folder => Path.GetDirectoryName(_path)!;

    private string RotatedPrefix => Path.GetFileNameWithoutExtension(_path) + "-";

    /// <summary>A name such as <c>/dev/stderr</c> may stand for a regular file, but must not be renamed.</summary>
    private bool IsDevice => _path.StartsWith("/dev/", StringComparison.Ordinal) || _path.StartsWith("/proc/", StringComparison.Ordinal);

    public void RotateIfDue()
    {
        if (_file is not { CanSeek: true, Length: > 0 and long length } || IsDevice || IsReplaced(_file))
        {
            return;
        }

        bool isFull = config.RotateBytes > 0 && length >= config.RotateBytes;
        bool isOld = config.RotateDuration > TimeSpan.Zero && time.GetElapsedTime(_begun) >= config.RotateDuration;
        if (isFull || isOld)
        {
            Rotate();
        }
    }

    public void Write(ReadOnlySpan<byte> lines)
    {
        if (_file is not null && !IsDevice && IsReplaced(_file))
        {
            Close();
        }

        try
        {
            FileStream file = _file ?? Open();
            if (file.CanSeek && !IsDevice)
            {
                WholeLines.Append(file, lines);
                return;
            }

            // Others may write to a device too, so it is never truncated.
            if (file.CanSeek)
            {
                file.Seek(0, SeekOrigin.End);
            }

            file.Write(lines);
        }
        catch (IOException)
        {
            // If a part of a line has remained, the next opening removes it.
            Close();
            throw;
        }
    }

    public void Close()
    {
        _file?.Dispose();
        _file = null;
    }

    /// <summary>Whether another program has moved or deleted the open file, as logrotate does.</summary>
    private bool IsReplaced(FileStream file)
    {
        var named = new FileInfo(_path);
        return file.CanSeek && (!named.Exists || (named.Length != file.Length && !named.Attributes.HasFlag(FileAttributes.ReparsePoint)));
    }

    private FileStream Open()
    {
        CreateFolder();
        bool isNew = !File.Exists(_path);
        var options = new FileStreamOptions
        {
            Mode = FileMode.OpenOrCreate,
            Access = FileAccess.ReadWrite,
            Share = FileShare.ReadWrite | FileShare.Delete,
            BufferSize = 0,
        };
        _file = FileModes.Open(_path, options, config.Mode);
        if (isNew && !FileModes.Satisfies(FileModes.Of(_path), config.Mode))
        {
            // The umask has removed permissions.
            FileModes.Set(_path, config.Mode);
        }

        if (_file.CanSeek && !IsDevice)
        {
            WholeLines.Repair(_file);
        }

        return _file;
    }

    private void CreateFolder()
    {
        // The system's error for this would be "file exists", or "no such file or directory".
        for (string? folder = Folder; folder is not null && !Directory.Exists(folder); folder = Path.GetDirectoryName(folder))
        {
            if (File.Exists(folder))
            {
                throw new IOException($"{folder} is not a directory");
            }
        }

        Directory.CreateDirectory(Folder);
    }

    private void Rotate()
    {
        // The clock can stand still or go back. Names must grow, or a file could replace an earlier one or be deleted before it.
        List<long> stamps = RotatedStamps();
        long now = (time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;
        stamps.Add(Math.Max(now, stamps.LastOrDefault() + 1));
        Close();
        File.Move(_path, RotatedPath(stamps[^1]));
        _begun = time.GetTimestamp();
        if (config.RotateMaxFiles != 0)
        {
            foreach (long stamp in stamps.SkipLast((int)Math.Clamp(config.RotateMaxFiles, 0, int.MaxValue)))
            {
                File.Delete(RotatedPath(stamp));
            }
        }
    }

    /// <returns>The oldest first.</returns>
    private List<long> RotatedStamps()
    {
        List<long> stamps = [];
        foreach (string path in Directory.EnumerateFiles(Folder))
        {
            ReadOnlySpan<char> name = Path.GetFileName(path.AsSpan());
            if (name.Length >= RotatedPrefix.Length + StampDigits
                && long.TryParse(name.Slice(RotatedPrefix.Length, StampDigits), NumberStyles.None, provider: null, out long stamp)
                && string.Equals(path, RotatedPath(stamp), StringComparison.Ordinal))
            {
                stamps.Add(stamp);
            }
        }

        stamps.Sort();
        return stamps;
    }

    private string RotatedPath(long stamp) =>
        Path.Combine(Folder, string.Create(CultureInfo.InvariantCulture, $"{RotatedPrefix}{stamp:D19}{Path.GetExtension(_path)}"));
}
