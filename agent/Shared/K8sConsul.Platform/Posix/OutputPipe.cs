using System.IO.Pipes;

namespace K8sConsul.Posix;

/// <summary>A pipe for what a program prints, which is read without a thread.</summary>
public sealed class OutputPipe : IDisposable
{
    private readonly AnonymousPipeServerStream _pipe = new(PipeDirection.In, HandleInheritability.None);

    /// <summary>Ends once every holder of the writing end has closed it, children of the program included.</summary>
    public Stream Reader => _pipe;

    /// <summary>The descriptor for <see cref="SpawnRequest.Output"/> or <see cref="SpawnRequest.Errors"/>.</summary>
    public int WritingEnd => (int)_pipe.ClientSafePipeHandle.DangerousGetHandle();

    /// <summary>To be called when the program has started: only it holds the writing end then. With our copy the output would never end.</summary>
    public void CloseWritingEnd() => _pipe.DisposeLocalCopyOfClientHandle();

    public void Dispose()
    {
        // A pipe whose descriptor was asked for leaves it to us.
        CloseWritingEnd();
        _pipe.Dispose();
    }
}
