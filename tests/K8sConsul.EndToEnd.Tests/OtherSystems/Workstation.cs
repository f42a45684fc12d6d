using System.Diagnostics;

namespace K8sConsul.EndToEnd.Tests.OtherSystems;

/// <summary>A folder in which <c>consul</c> is started without a shell, so that the same test runs on every system.</summary>
/// <param name="launcher">What starts the program, such as Wine.</param>
/// <param name="isWindows">Whether the program believes that it runs on Windows.</param>
public sealed class Workstation(string[] launcher, string program, bool isWindows) : IAsyncDisposable
{
    private readonly List<IAsyncDisposable> _started = [];

    public string Folder { get; } = Directory.CreateTempSubdirectory("k8sconsul-workstation-").FullName;

    public bool IsWindows => isWindows;

    /// <summary>Where commands send their requests: the agent that was created last.</summary>
    public AgentProcess? Agent { get; private set; }

    public string PathOf(string name) => Path.Combine(Folder, name);

    /// <summary>The arguments that run a command line in the system's shell.</summary>
    public string[] InShell(string command) => isWindows ? ["cmd", "/d", "/s", "/c", command] : ["sh", "-c", command];

    /// <summary>Writes a batch file or a shell script.</summary>
    /// <returns>Its path, which has no backslash and so can be put into JSON or HCL.</returns>
    public async Task<string> WriteScriptAsync(string batch, string shell)
    {
        string path = PathOf(isWindows ? "a script.cmd" : "a script");
        await File.WriteAllTextAsync(path, isWindows ? $"@echo off\r\n{batch}\r\n" : $"#!/bin/sh\n{shell}\n");
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }

        return path.Replace('\\', '/');
    }

    public AgentProcess CreateAgent(params string[] arguments)
    {
        Agent = new AgentProcess("workstation", Folder, arguments) { Executable = program, Launcher = launcher };
        _started.Add(Agent);
        return Agent;
    }

    /// <summary>The commands that it starts find <c>consul</c> on the PATH.</summary>
    public BackgroundProcess Start(params string[] arguments) => StartProgram(program, arguments);

    public BackgroundProcess StartProgram(string path, params string[] arguments)
    {
        string[] command = [.. launcher, path, .. arguments];
        var start = new ProcessStartInfo(command[0], command[1..]) { WorkingDirectory = Folder };
        start.Environment["CONSUL_HTTP_ADDR"] = $"127.0.0.1:{Agent?.HttpPort}";
        start.Environment["PATH"] = Path.GetDirectoryName(program) + Path.PathSeparator + start.Environment["PATH"];
        var process = new BackgroundProcess(start);
        _started.Add(process);
        return process;
    }

    /// <returns>Its output and its errors.</returns>
    public async Task<string> RunAsync(int exitCode, params string[] arguments)
    {
        BackgroundProcess process = Start(arguments);
        int code = await process.WaitForExitAsync();
        Assert.True(code == exitCode, $"consul {string.Join(' ', arguments)} exited with {code}:\n{process.Log}");
        return process.Log;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable started in Enumerable.Reverse(_started))
        {
            await started.DisposeAsync();
        }

        Directory.Delete(Folder, recursive: true);
    }
}
