using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Membership.AutoJoin;
using K8sConsul.Posix;

namespace K8sConsul.Agent.Backups;

/// <summary><c>backup.copy_command</c>: a program that copies a backup off the server. No shell is involved.</summary>
/// <param name="command">The program and its arguments, in which <see cref="BackupConfig.FilePlaceholder"/> stands for the file.</param>
internal sealed class CopyCommand(IReadOnlyList<string> command, TimeSpan timeout, TimeProvider time)
{
    /// <summary>The output is not used, but some programs print a line of progress for each part of a file.</summary>
    private const int OutputBytesMax = 4 * 1024 * 1024;

    /// <inheritdoc cref="Server.Settings.BackupCopier"/>
    public async Task<string?> RunAsync(string path, CancellationToken cancellationToken)
    {
        string[] arguments = [.. command.Select(word => word.Replace(BackupConfig.FilePlaceholder, path, StringComparison.Ordinal))];
        var request = new SpawnRequest(arguments) { Environment = SpawnRequest.OwnEnvironment() };
        try
        {
            CapturedProgram run =
                await CapturedProgram.RunAsync(request, OutputBytesMax, timeout, time, cancellationToken).ConfigureAwait(false);
            return run.Status.IsSuccess ? null : ForeignText.FailureOf(command, run).TrimEnd(':', ' ');
        }
        catch (SpawnException failure)
        {
            return $"{command[0]}: {failure.Message}";
        }
    }
}
