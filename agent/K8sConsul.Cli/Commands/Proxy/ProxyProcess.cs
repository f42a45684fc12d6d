using System.Runtime.InteropServices;

namespace K8sConsul.Cli.Commands.Proxy;

/// <summary>Runtime settings that suit the proxy and would harm the agent. A variable that is already set wins.</summary>
internal static partial class ProxyProcess
{
    private const string Gen0Variable = "DOTNET_GCgen0size";

    /// <summary>Hexadecimal: 4 MB. The default is the size of the processor's largest cache, and all of it becomes resident.</summary>
    private const string Gen0Bytes = "400000";

    /// <summary>Must be called before the first socket is used.</summary>
    public static void Prepare(string[] arguments)
    {
        // The collector reads its settings before Main, so the program replaces itself. If that fails, it only uses more memory.
        if (OperatingSystem.IsLinux() && Environment.GetEnvironmentVariable(Gen0Variable) is null
            && Environment.ProcessPath is { } path && Path.GetFileName(path) != "dotnet"
            && SetNativeVariable(Gen0Variable, Gen0Bytes, overwrite: 1) == 0)
        {
            _ = Execute(path, [path, .. arguments, null]);
        }

        // Continuations run on the threads that poll the sockets, which saves a thread switch for each read. They must not block.
        SetDefault("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", "1");
        SetDefault("DOTNET_SYSTEM_NET_SOCKETS_THREAD_COUNT", $"{Math.Clamp(Environment.ProcessorCount / 2, 1, 4)}");
    }

    private static void SetDefault(string name, string value) =>
        Environment.SetEnvironmentVariable(name, Environment.GetEnvironmentVariable(name) ?? value);

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetNativeVariable(string name, string value, int overwrite);

    [LibraryImport("libc", EntryPoint = "execv", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Execute(string path, string?[] arguments);
}
