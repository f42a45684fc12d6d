using System.Collections;
using K8sConsul.Windows;

namespace K8sConsul.Posix;

/// <summary>What is to be started, and how.</summary>
/// <param name="Arguments">The first is the program.</param>
public sealed record SpawnRequest(IReadOnlyList<string> Arguments)
{
    /// <summary>Where the program is; null to take its name as a path, or to look for it in PATH.</summary>
    public string? Path { get; init; }

    /// <summary><c>NAME=value</c>.</summary>
    public required IReadOnlyList<string> Environment { get; init; }

    /// <summary>In a process group of its own, so that it can be signalled together with all it has started.</summary>
    public bool OwnGroup { get; init; }

    /// <summary>Windows then ends it and its descendants if this process dies. Elsewhere a <see cref="Watchdog"/> does.</summary>
    internal bool EndsWithThisProcess { get; init; }

    /// <summary>Its input is at its end from the beginning; else it is <see cref="Input"/>.</summary>
    public bool EmptyInput { get; init; }

    /// <summary>A descriptor for its input; null for ours.</summary>
    public int? Input { get; init; }

    /// <summary>A descriptor for its output; null for ours.</summary>
    public int? Output { get; init; }

    /// <summary>A descriptor for its errors; null for where its output goes.</summary>
    public int? Errors { get; init; }

    /// <summary>What runs a command line: the given shell, or else <c>/bin/sh</c>. On Windows it is always <c>cmd.exe</c>.</summary>
    public static IReadOnlyList<string> ShellArguments(string? shell, string command) =>
        OperatingSystem.IsWindows() ? WindowsCommand.Shell(command) : [string.IsNullOrEmpty(shell) ? "/bin/sh" : shell, "-c", command];

    /// <summary>The environment of this process with a variable more, or with another value of it.</summary>
    public static IReadOnlyList<string> OwnEnvironmentWith(string name, string value) =>
        [.. OwnEnvironment().Where(variable => !variable.StartsWith(name + "=", StringComparison.Ordinal)), $"{name}={value}"];

    /// <summary>The environment of this process.</summary>
    public static IReadOnlyList<string> OwnEnvironment() =>
        [.. System.Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().Select(static variable => $"{variable.Key}={variable.Value}")];
}
