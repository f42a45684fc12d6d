using System.Runtime.InteropServices;
using K8sConsul.Posix;

namespace K8sConsul.Cli.Commands.Proxy;

/// <summary>Runtime settings that suit the proxy and would harm the agent. A variable that is already set wins.</summary>
internal static partial class ProxyProcess
{
    /// <summary>The runtime reads most of them before Main, so the program replaces itself. If that fails, it is only slower.</summary>
    /// <param name="threads">Null for the default.</param>
    public static void Prepare(string[] arguments, int? threads = null)
    {
        if (!HostSystem.UsesLinuxCalls || Environment.ProcessPath is not { } path || Path.GetFileName(path) == "dotnet")
        {
            return;
        }

        // The figures are from the native program on 2 cores, with 32 HTTP connections. Each compares one setting with its default.
        int processors = Environment.ProcessorCount;
        (string Name, string Value)[] settings =
        [
            // Hexadecimal: 4 MB. The default is the size of the processor's largest cache, and all of it becomes resident:
            // a sidecar holds 11 MB of private memory instead of 24. 1 MB would save 2 MB more, for four times as many collections.
            // With 4 MB, collections take 1,400 of the 75,000 instructions of a request at a gateway.
            ("DOTNET_GCgen0size", "400000"),

            // Continuations run on the threads that poll the sockets, which saves a thread switch for each read. They must not block.
            // A request at a gateway takes 0.04 voluntary context switches instead of 0.94, and at a sidecar 0.2 instead of 0.35.
            ("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", "1"),

            // A few busy threads batch their work; many idle ones spend it on waking each other.
            // With one thread instead of two, a request at a gateway takes 0.04 voluntary context switches instead of 0.11.
            ("DOTNET_PROCESSOR_COUNT", $"{Math.Min(threads ?? Math.Clamp(processors / 2, 1, 4), processors)}"),

            // The pool would otherwise add threads by itself: a sidecar under load has 8 threads instead of 10 or 11.
            ("DOTNET_HillClimbing_Disable", "1"),

            // Requests stay on the socket threads, so a spinning worker would wait for nothing.
            ("DOTNET_ThreadPool_UnfairSemaphoreSpinLimit", "0"),
        ];
        var missing = Array.FindAll(settings, static setting => Environment.GetEnvironmentVariable(setting.Name) is null);
        if (missing.Length > 0 && Array.TrueForAll(missing, static setting => SetVariable(setting.Name, setting.Value, overwrite: 1) == 0))
        {
            // The name decides what the program is.
            _ = Execute(path, [ProgramName.Called(), .. arguments, null]);
        }
    }

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetVariable(string name, string value, int overwrite);

    [LibraryImport("libc", EntryPoint = "execv", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Execute(string path, string?[] arguments);
}
