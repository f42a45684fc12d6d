using K8sConsul.Go;

namespace K8sConsul.Posix;

/// <summary>A program that has run to its end, with an empty input, for what it prints.</summary>
/// <param name="Errors">The beginning of its standard error.</param>
public sealed record CapturedProgram(ExitStatus Status, byte[] Output, byte[] Errors)
{
    private const int ErrorBytesMax = 64 * 1024;

    /// <summary>A program that exceeds a limit or is cancelled is killed, with what it has started.</summary>
    /// <exception cref="SpawnException">It could not be started, took too long, or printed too much.</exception>
    public static async Task<CapturedProgram> RunAsync(
        SpawnRequest request, int outputBytesMax, TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        using var output = new OutputPipe();
        using var errors = new OutputPipe();
        var program = SpawnedProgram.Start(
            request with { OwnGroup = true, EmptyInput = true, Output = output.WritingEnd, Errors = errors.WritingEnd });
        output.CloseWritingEnd();
        errors.CloseWritingEnd();

        using var reading = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task<byte[]> complaints = ReadErrorsAsync(errors.Reader, reading.Token);
        Task<CapturedProgram> run = FinishAsync();
        try
        {
            return await run.WaitAsync(timeout, time, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw new SpawnException($"did not finish within {GoDuration.Format(timeout)}");
        }
        finally
        {
            await program.EndAsync().ConfigureAwait(false);
            await reading.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(run, complaints).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task<CapturedProgram> FinishAsync()
        {
            byte[] printed = await ReadAsync(output.Reader, outputBytesMax + 1, reading.Token).ConfigureAwait(false);
            if (printed.Length > outputBytesMax)
            {
                throw new SpawnException($"printed more than {outputBytesMax} bytes");
            }

            return new CapturedProgram(await program.Ended.ConfigureAwait(false), printed, await complaints.ConfigureAwait(false));
        }
    }

    /// <summary>The rest is read too, so that the program does not block.</summary>
    private static async Task<byte[]> ReadErrorsAsync(Stream pipe, CancellationToken cancellationToken)
    {
        byte[] kept = await ReadAsync(pipe, ErrorBytesMax, cancellationToken).ConfigureAwait(false);
        await pipe.CopyToAsync(Stream.Null, cancellationToken).ConfigureAwait(false);
        return kept;
    }

    /// <summary>Reads until the pipe ends or <paramref name="bytesMax"/> have come.</summary>
    private static async Task<byte[]> ReadAsync(Stream pipe, int bytesMax, CancellationToken cancellationToken)
    {
        using var text = new MemoryStream();
        byte[] buffer = new byte[16 * 1024];
        while (text.Length < bytesMax)
        {
            int room = Math.Min(buffer.Length, bytesMax - (int)text.Length);
            int count = await pipe.ReadAsync(buffer.AsMemory(0, room), cancellationToken).ConfigureAwait(false);
            if (count == 0)
            {
                break;
            }

            await text.WriteAsync(buffer.AsMemory(0, count), cancellationToken).ConfigureAwait(false);
        }

        return text.ToArray();
    }
}
