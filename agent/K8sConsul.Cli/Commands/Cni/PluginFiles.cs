using System.Runtime.Versioning;
using System.Text;
using K8sConsul.Cli.Commands.Proxy;
using K8sConsul.Posix;
using K8sConsul.Storage;

namespace K8sConsul.Cli.Commands.Cni;

/// <summary>
/// Puts the plugin on a node, which may have an older C library than ours, another one, or no shell. So the program brings its loader,
/// its libraries and a static shell, and the file that the runtime calls is a script that starts it with those.
/// OpenSSL is not among them, so a call of the plugin must use no cryptography.
/// </summary>
/// <param name="binFolder">The runtime's folder of plugins. It has the same path on the node as here.</param>
[SupportedOSPlatform("linux")]
internal sealed class PluginFiles(string binFolder, TimeProvider time)
{
    private const UnixFileMode Executable = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
        | UnixFileMode.GroupRead | UnixFileMode.GroupExecute | UnixFileMode.OtherRead | UnixFileMode.OtherExecute;

    private const string TrialResult = """{"cniVersion":"1.0.0","ips":[{"address":"192.0.2.1/24"}]}""";

    private static readonly TimeSpan _trialTimeout = TimeSpan.FromSeconds(30);

    public string Launcher => Path.Combine(binFolder, PluginList.OwnType);

    /// <summary>The launcher touches it whenever the runtime calls it.</summary>
    public string CallMarker => Path.Combine(Root, "called");

    private string Root => Launcher + ".d";

    /// <summary>A text that changes when one of the plugin's files does.</summary>
    public string Listing()
    {
        IEnumerable<string> copies = Directory.Exists(Root) ? Directory.GetDirectories(Root).SelectMany(Directory.GetFiles) : [];
        return string.Join('\n', copies.Append(Launcher).Order(StringComparer.Ordinal).Select(static path => new FileInfo(path))
            .Where(static file => file.Exists)
            .Select(static file => $"{file.FullName} {file.Length} {file.UnixFileMode} {file.LastWriteTimeUtc.Ticks}"));
    }

    /// <exception cref="IOException">The installed plugin would fail a pod.</exception>
    public Task TryAsync() => TryAsync(Launcher);

    /// <summary>Installs this program.</summary>
    public Task InstallAsync() => InstallAsync(Environment.ProcessPath!, "/bin/busybox");

    /// <summary>The launcher is replaced last, and only by one that has passed a trial call.</summary>
    /// <param name="program">Native code.</param>
    /// <param name="busybox">Statically linked.</param>
    /// <exception cref="IOException">The plugin on the node, if there is one, is as it was.</exception>
    public async Task InstallAsync(string program, string busybox)
    {
        if (binFolder is not ['/', ..] || !binFolder.All(static letter => char.IsAsciiLetterOrDigit(letter) || "/._-".Contains(letter)))
        {
            throw new IOException($"\"{binFolder}\" is not an absolute path of letters, digits and the signs /._-");
        }

        if (!Directory.Exists(binFolder))
        {
            throw new IOException($"{binFolder} does not exist");
        }

        string root = Directory.CreateDirectory(Root).FullName;
        using IDisposable exclusive = PhysicalFileSystem.Instance.Lock(Path.Combine(root, "lock"));
        string folder = EmptySlot(root);
        string script = await CopyAsync(program, busybox, folder);
        await TryAsync(script);
        PhysicalFileSystem.Instance.FlushDirectory(root);
        PhysicalFileSystem.Instance.FlushDirectory(binFolder);
        Copy(script, Launcher);
    }

    /// <returns>The path of the launcher for these copies.</returns>
    private async Task<string> CopyAsync(string program, string busybox, string folder)
    {
        // With this variable, the loader lists the libraries instead of running the program.
        var trace = new SpawnRequest([program]) { Environment = ["LD_TRACE_LOADED_OBJECTS=1"] };
        string[] libraries = [.. (await ProgramOutput.ReadAsync(trace, string.Empty)).Split().Where(static word => word is ['/', ..])];
        string loader = libraries.Select(Path.GetFileName).FirstOrDefault(static name => name is ['l', 'd', '-', ..])
            ?? throw new IOException($"cannot find the loader of {program}");
        Array.ForEach(libraries, library => Copy(library, Path.Combine(folder, Path.GetFileName(library))));

        // .NET tries this name first. On a node with musl, it would find that library.
        File.CreateSymbolicLink(Path.Combine(folder, "libc.so"), "libc.so.6");
        Copy(program, Path.Combine(folder, ProgramName.Cni));
        Copy(busybox, Path.Combine(folder, "busybox"));

        string script = Path.Combine(folder, "launcher");
        using var text = new MemoryStream(Encoding.ASCII.GetBytes($"""
            #!{folder}/busybox sh
            [ -z "$CNI_PATH" ] || true 2>&- >{CallMarker}
            exec {folder}/{loader} --library-path {folder} {folder}/{ProgramName.Cni} "$@"

            """));
        DurableFile.Write(script, text, Executable);
        return script;
    }

    /// <summary>Makes the call that a pod outside of the mesh causes. Without CNI_PATH, it does not count as the runtime's.</summary>
    private async Task TryAsync(string script)
    {
        var call = new SpawnRequest([script]) { Environment = ["CNI_COMMAND=ADD"] };
        using var timeout = new CancellationTokenSource(_trialTimeout, time);
        string printed = await ProgramOutput.ReadAsync(
            call, $$"""{"cniVersion":"1.0.0","prevResult":{{TrialResult}} }""", cancellationToken: timeout.Token);
        if (!printed.Contains(TrialResult, StringComparison.Ordinal))
        {
            throw new IOException($"the copy of the plugin gave a wrong result: \"{printed}\"");
        }
    }

    private static void Copy(string from, string to)
    {
        using FileStream content = File.OpenRead(from);
        DurableFile.Write(to, content, Executable);
    }

    /// <summary>Two folders take turns, so that the runtime can call the present plugin while the next one is copied.</summary>
    private string EmptySlot(string root)
    {
        bool usesFirst = File.Exists(Launcher) && File.ReadAllText(Launcher).Contains($"{root}/a/", StringComparison.Ordinal);
        string folder = Path.Combine(root, usesFirst ? "b" : "a");
        if (Directory.Exists(folder))
        {
            Directory.Delete(folder, recursive: true);
        }

        Directory.CreateDirectory(folder);
        return folder;
    }
}
