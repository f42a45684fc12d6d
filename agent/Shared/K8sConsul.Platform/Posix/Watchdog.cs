using System.Globalization;
using System.IO.Pipes;
using System.Text;

namespace K8sConsul.Posix;

/// <summary>A shell process that kills a job when this process cannot: after SIGKILL or a crash, or while it is suspended.</summary>
internal sealed class Watchdog : IAsyncDisposable
{
    /// <summary>Reads the target, then heartbeats until the pipe closes or, where <c>timeout</c> exists, none comes for 15 s.</summary>
    private const string Script = """
        trap '' HUP INT TERM
        exec >/dev/null 2>&1
        read target || exit
        limit='timeout -s KILL 15'
        $limit /bin/sh -c : || limit=
        while $limit /bin/sh -c "trap '' HUP INT TERM; read heartbeat"; do :; done
        kill -9 "$target"
        """;

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(5);

    private readonly AnonymousPipeServerStream _pipe;
    private readonly SpawnedProgram _shell;
    private ITimer? _heartbeat;

    private Watchdog(AnonymousPipeServerStream pipe, SpawnedProgram shell) => (_pipe, _shell) = (pipe, shell);

    /// <returns>Null on a system without a POSIX shell.</returns>
    /// <exception cref="SpawnException">The shell could not be started.</exception>
    public static Watchdog? TryStart()
    {
        IReadOnlyList<string> command = SpawnRequest.ShellArguments(shell: null, Script);
        if (OperatingSystem.IsWindows() || !File.Exists(command[0]))
        {
            return null;
        }

        // We keep the reading end open too, so that a heartbeat never meets a broken pipe.
        var pipe = new AnonymousPipeServerStream(PipeDirection.Out, HandleInheritability.None);
        return new Watchdog(pipe, SpawnedProgram.Start(new SpawnRequest(command)
        {
            Environment = SpawnRequest.OwnEnvironment(),
            Input = (int)pipe.ClientSafePipeHandle.DangerousGetHandle(),
            OwnGroup = true,
        }));
    }

    /// <param name="target">As <c>kill</c> takes it: a process ID, or a negated process group ID.</param>
    public void Arm(int target, TimeProvider time)
    {
        _pipe.Write(Encoding.ASCII.GetBytes(target.ToString(CultureInfo.InvariantCulture) + "\n"));
        _heartbeat = time.CreateTimer(_ => SendHeartbeat(), state: null, HeartbeatInterval, HeartbeatInterval);
    }

    /// <summary>Stops it without any effect on the job.</summary>
    public async ValueTask DisposeAsync()
    {
        await _shell.EndAsync().ConfigureAwait(false);
        if (_heartbeat is not null)
        {
            await _heartbeat.DisposeAsync().ConfigureAwait(false);
        }

        _pipe.DisposeLocalCopyOfClientHandle();
        await _pipe.DisposeAsync().ConfigureAwait(false);
    }

    private void SendHeartbeat()
    {
        if (!_shell.Ended.IsCompleted)
        {
            _pipe.Write("\n"u8);
        }
    }
}
