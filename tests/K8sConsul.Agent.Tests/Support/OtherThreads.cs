using System.Globalization;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace K8sConsul.Agent.Tests.Support;

/// <summary>The threads of this process as Linux reports them, except the one that creates and uses this object.</summary>
/// <remarks>
/// A thread is busy if it runs, waits for a core, or waits for a disk. A message on the loopback address is never unnoticed: the call that
/// sends it makes the receiving thread runnable.
/// </remarks>
internal sealed class OtherThreads : IDisposable
{
    private readonly string _self = Path.GetFileName(new DirectoryInfo("/proc/thread-self").LinkTarget!);
    private readonly Dictionary<string, SafeFileHandle> _statusFiles = [];
    private readonly byte[] _buffer = new byte[16 * 1024];

    /// <summary>The folder of the thread that was last seen busy. Most calls find it still busy, and read no other.</summary>
    private string? _lastBusy;

    /// <returns>The name of a busy thread, or null if all slept at one moment, and no work was queued for the thread pool.</returns>
    public string? FindBusy()
    {
        if (_lastBusy is not null && StatusOf(_lastBusy) is { IsEmpty: false } status && NameIfBusy(status) is { } stillBusy)
        {
            return stillBusy;
        }

        _lastBusy = null;

        // A pass is not atomic: a thread can wake one that the pass has seen, and then sleep. It has then slept once more.
        Pass first = Read();
        if (first.Busy is not null)
        {
            return first.Busy;
        }

        bool hasQueuedWork = ThreadPool.PendingWorkItemCount > 0;
        Pass second = Read();
        return second.Busy ?? (hasQueuedWork || second != first ? "pool" : null);
    }

    public void Dispose()
    {
        foreach (SafeFileHandle file in _statusFiles.Values)
        {
            file.Dispose();
        }
    }

    private static string? NameIfBusy(ReadOnlySpan<byte> status)
    {
        if (status.IsEmpty)
        {
            return "that has just ended";
        }

        return Field(status, "\nState:\t"u8) is [(byte)'S', ..] ? null : Encoding.UTF8.GetString(Field(status, "Name:\t"u8));
    }

    private static ReadOnlySpan<byte> Field(ReadOnlySpan<byte> status, ReadOnlySpan<byte> label)
    {
        ReadOnlySpan<byte> rest = status[(status.IndexOf(label) + label.Length)..];
        return rest[..rest.IndexOf((byte)'\n')];
    }

    private Pass Read()
    {
        string[] threads = [.. Directory.GetDirectories("/proc/self/task").Where(thread => Path.GetFileName(thread) != _self)];
        foreach (string ended in _statusFiles.Keys.Except(threads).ToArray())
        {
            Forget(ended);
        }

        long sleeps = 0;
        foreach (string thread in threads)
        {
            ReadOnlySpan<byte> status = StatusOf(thread);
            if (NameIfBusy(status) is { } name)
            {
                _lastBusy = thread;
                return new Pass(name);
            }

            sleeps += long.Parse(Field(status, "\nvoluntary_ctxt_switches:\t"u8), CultureInfo.InvariantCulture);
        }

        return new Pass(Busy: null, threads.Length, sleeps);
    }

    /// <returns>Empty if the thread has just ended.</returns>
    private ReadOnlySpan<byte> StatusOf(string thread)
    {
        try
        {
            if (!_statusFiles.TryGetValue(thread, out SafeFileHandle? file))
            {
                file = File.OpenHandle(Path.Combine(thread, "status"));
                _statusFiles.Add(thread, file);
            }

            return _buffer.AsSpan(0, RandomAccess.Read(file, _buffer, fileOffset: 0));
        }
        catch (IOException)
        {
            Forget(thread);
            return [];
        }
    }

    private void Forget(string thread)
    {
        if (_statusFiles.Remove(thread, out SafeFileHandle? file))
        {
            file.Dispose();
        }
    }

    /// <param name="Sleeps">How often the threads have begun to sleep, in total.</param>
    private readonly record struct Pass(string? Busy, int Threads = 0, long Sleeps = 0);
}
