using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Posix;

namespace K8sConsul.Cli.Commands.Debugging;

/// <summary>The log files that <c>consul debug -since</c> adds to its archive.</summary>
internal static class PastLogs
{
    /// <summary>Copies the files of the agent's <c>log_file</c> that were written to within the period.</summary>
    /// <param name="self">The response of <c>/v1/agent/self</c>.</param>
    /// <returns>Why that failed, or null.</returns>
    public static string? Copy(GoJsonValue self, TimeSpan period, string output, DateTimeOffset now)
    {
        if (self["DebugConfig"]["Logging"]["LogFilePath"].Text is not { Length: > 0 } logFile)
        {
            return "the agent has no log_file";
        }

        string prefix = (Path.GetFileNameWithoutExtension(logFile) is { Length: > 0 } name ? name : "consul") + "-";
        try
        {
            FileInfo[] files = Array.FindAll(
                new DirectoryInfo(Path.GetDirectoryName(Path.GetFullPath(logFile)) ?? "/").GetFiles(),
                file => IsLog(Path.GetFileNameWithoutExtension(file.Name)) && now.UtcDateTime - file.LastWriteTimeUtc <= period);
            foreach (FileInfo file in files)
            {
                string logs = Path.Combine(output, "logs");
                OwnerWritable.CreateDirectory(logs);
                file.CopyTo(Path.Combine(logs, file.Name));
            }

            return files.Length > 0 ? null : $"this machine has no file of {logFile} from that period";
        }
        catch (Exception failure) when (GoErrors.IsFileFailure(failure))
        {
            return $"{logFile}: {GoErrors.OfFile(failure)}";
        }

        bool IsLog(string stem) => stem.StartsWith(prefix, StringComparison.Ordinal) && stem[prefix.Length..].All(char.IsAsciiDigit);
    }
}
