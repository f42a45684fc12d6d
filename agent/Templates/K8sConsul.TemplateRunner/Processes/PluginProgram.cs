using System.Globalization;
using System.Text;
using K8sConsul.Go;
using K8sConsul.Posix;

namespace K8sConsul.TemplateRunner.Processes;

/// <summary>A program whose output is wanted: the function <c>plugin</c>.</summary>
internal static class PluginProgram
{
    /// <summary>The same as consul-template's.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    /// <summary>As much as a template may be.</summary>
    private const int OutputBytesMax = 64 * 1024 * 1024;

    /// <summary>Runs it to its end.</summary>
    /// <param name="arguments">The program, by path or looked for in PATH, and its arguments.</param>
    /// <param name="environment"><c>NAME=value</c>.</param>
    /// <param name="time">For the limit.</param>
    /// <param name="cancellationToken">The runner is being stopped; the program is killed.</param>
    /// <returns>Its output, without white space around.</returns>
    /// <exception cref="ProgramFailedException">It could not be started, took too long, printed too much, or ended with a code other than 0.</exception>
    public static async Task<string> RunAsync(
        IReadOnlyList<string> arguments, IReadOnlyList<string> environment, TimeProvider time, CancellationToken cancellationToken)
    {
        string shown = GoText.Quote(arguments[0]);
        var request = new SpawnRequest(arguments) { Environment = environment };
        CapturedProgram run;
        try
        {
            run = await CapturedProgram.RunAsync(request, OutputBytesMax, Limit, time, cancellationToken).ConfigureAwait(false);
        }
        catch (SpawnException failure)
        {
            throw new ProgramFailedException($"exec {shown}: {failure.Message}", failure);
        }

        if (run.Status.IsSuccess)
        {
            return Text(run.Output);
        }

        throw new ProgramFailedException(string.Create(
            CultureInfo.InvariantCulture, $"exec {shown}: exit status {run.Status.ShellCode}\n\nstderr:\n\n{Text(run.Errors)}"));
    }

    private static string Text(byte[] bytes)
    {
        return Encoding.UTF8.GetString(bytes).Trim();
    }
}
