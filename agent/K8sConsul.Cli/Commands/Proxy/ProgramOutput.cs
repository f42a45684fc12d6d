using System.Text;
using K8sConsul.Posix;

namespace K8sConsul.Cli.Commands.Proxy;

/// <summary>Runs a program to its end, for what it prints.</summary>
internal static class ProgramOutput
{
    /// <param name="netns">Null for the namespace of this process.</param>
    /// <param name="cancellationToken">Kills the program, which then counts as failed.</param>
    /// <returns>Its output and its errors.</returns>
    /// <exception cref="IOException">It did not start, or it failed.</exception>
    public static async Task<string> ReadAsync(
        SpawnRequest request, string text, NetworkNamespace? netns = null, CancellationToken cancellationToken = default)
    {
        using var input = new InputPipe();
        using var output = new OutputPipe();
        SpawnedProgram program = Start(request with { Input = input.ReadingEnd, Output = output.WritingEnd }, netns);
        await using CancellationTokenRegistration kill = cancellationToken.Register(() => program.Signal(Programs.SignalKill));
        input.CloseReadingEnd();
        output.CloseWritingEnd();
        using var reader = new StreamReader(output.Reader);
        Task<string> printed = reader.ReadToEndAsync(CancellationToken.None);
        await Task.WhenAll(input.WriteAsync(Encoding.UTF8.GetBytes(text)), printed);
        ExitStatus status = await program.Ended;
        return status.IsSuccess
            ? await printed
            : throw new IOException($"{Path.GetFileName(request.Arguments[0])}: {status}: {(await printed).Trim()}");
    }

    private static SpawnedProgram Start(SpawnRequest request, NetworkNamespace? netns)
    {
        try
        {
            return netns is null ? SpawnedProgram.Start(request) : netns.Run(() => SpawnedProgram.Start(request));
        }
        catch (SpawnException failure)
        {
            throw new IOException(failure.Message, failure);
        }
    }
}
