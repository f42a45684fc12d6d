using System.IO.Pipes;

namespace K8sConsul.Posix;

/// <summary>A pipe for what a program is to read.</summary>
public sealed class InputPipe : IDisposable
{
    private readonly AnonymousPipeServerStream _pipe = new(PipeDirection.Out, HandleInheritability.None);

    /// <summary>The descriptor for <see cref="SpawnRequest.Input"/>.</summary>
    public int ReadingEnd => (int)_pipe.ClientSafePipeHandle.DangerousGetHandle();

    /// <summary>To be called when the program has started: only it holds the reading end then. With our copy a write could wait for ever.</summary>
    public void CloseReadingEnd() => _pipe.DisposeLocalCopyOfClientHandle();

    /// <summary>Writes all, and ends the program's input. What the program does not want to read is no error.</summary>
    public async Task WriteAsync(ReadOnlyMemory<byte> data)
    {
        try
        {
            await _pipe.WriteAsync(data).ConfigureAwait(false);
        }
        catch (IOException)
        {
            // It has closed its input, or ended.
        }

        await _pipe.DisposeAsync().ConfigureAwait(false);
    }

    public void Dispose()
    {
        // A pipe whose descriptor was asked for leaves it to us.
        CloseReadingEnd();
        _pipe.Dispose();
    }
}
