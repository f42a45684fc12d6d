using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Text;

namespace K8sConsul.Windows;

/// <summary>Standard error of a service, which has no console. Its end goes to the event log if the service fails.</summary>
[SupportedOSPlatform("windows")]
internal sealed partial class ServiceErrors : Stream
{
    private const string Library = "advapi32.dll";
    private const string Source = "consul";
    private const ushort ErrorEvent = 1;

    /// <summary>An event takes about 31,000 characters.</summary>
    private const int BytesMax = 16 * 1024;

    private readonly Lock _gate = new();
    private readonly List<byte> _end = [];

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>If the event log refuses, only the exit code is left, which the service manager records.</summary>
    public unsafe void ReportFailure(int exitCode)
    {
        string message;
        lock (_gate)
        {
            message = $"The service exited with code {exitCode}. {Encoding.UTF8.GetString(CollectionsMarshal.AsSpan(_end))}";
        }

        nint log = RegisterSource(server: null, Source);
        if (log == 0)
        {
            return;
        }

        fixed (char* text = message)
        {
            char* strings = text;
            _ = ReportEvent(log, ErrorEvent, category: 0, id: 0, user: 0, stringCount: 1, dataBytes: 0, &strings, data: 0);
        }

        _ = DeregisterSource(log);
    }

    public override void Write(byte[] buffer, int offset, int count)
    {
        lock (_gate)
        {
            _end.AddRange(buffer.AsSpan(offset, count));
            _end.RemoveRange(0, Math.Max(_end.Count - BytesMax, 0));
        }
    }

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    [LibraryImport(Library, EntryPoint = "RegisterEventSourceW", StringMarshalling = StringMarshalling.Utf16)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static partial nint RegisterSource(string? server, string source);

    [LibraryImport(Library, EntryPoint = "ReportEventW")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static unsafe partial int ReportEvent(
        nint log, ushort type, ushort category, uint id, nint user, ushort stringCount, uint dataBytes, char** strings, nint data);

    [LibraryImport(Library, EntryPoint = "DeregisterEventSource")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static partial int DeregisterSource(nint log);
}
