using System.IO.Pipes;
using System.Runtime.InteropServices;

namespace K8sConsul.Posix;

/// <summary>A pipe for what a program prints, which is read without a thread.</summary>
public sealed class OutputPipe : IDisposable
{
    private const int WindowsBufferBytes = 64 * 1024;

    private readonly PipeStream _reader;
    private readonly SafeHandle _writer;

    public OutputPipe() => (_reader, _writer) = OperatingSystem.IsWindows() ? OpenNamed() : OpenAnonymous();

    /// <summary>Ends once every holder of the writing end has closed it, children of the program included.</summary>
    public Stream Reader => _reader;

    /// <summary>The descriptor for <see cref="SpawnRequest.Output"/> or <see cref="SpawnRequest.Errors"/>.</summary>
    public int WritingEnd => (int)_writer.DangerousGetHandle();

    /// <summary>Call it when the program has started. With our copy of the writing end, the output would never end.</summary>
    public void CloseWritingEnd() => _writer.Dispose();

    public void Dispose()
    {
        _writer.Dispose();
        _reader.Dispose();
    }

    private static (PipeStream, SafeHandle) OpenAnonymous()
    {
        // A pipe whose descriptor was asked for leaves it to us.
        var pipe = new AnonymousPipeServerStream(PipeDirection.In, HandleInheritability.None);
        return (pipe, pipe.ClientSafePipeHandle);
    }

    /// <summary>On Windows, each read of an anonymous pipe would hold a thread of the pool. The one connection it takes is ours.</summary>
    private static (PipeStream, SafeHandle) OpenNamed()
    {
        string name = $"k8sconsul-{Guid.NewGuid():N}";
        var pipe = new NamedPipeServerStream(
            name, PipeDirection.In, 1, PipeTransmissionMode.Byte, PipeOptions.Asynchronous, WindowsBufferBytes, outBufferSize: 0);
        SafeHandle? writer = null;
        try
        {
            writer = File.OpenHandle($@"\\.\pipe\{name}", FileMode.Open, FileAccess.Write);
            pipe.WaitForConnection();
            return (pipe, writer);
        }
        catch
        {
            writer?.Dispose();
            pipe.Dispose();
            throw;
        }
    }
}
